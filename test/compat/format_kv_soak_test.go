//go:build soak && (linux || darwin || freebsd)

package compat

import (
	"crypto/rand"
	"encoding/json"
	"encoding/xml"
	"net/url"
	"slices"
	"strings"
	"testing"

	"go.mongodb.org/mongo-driver/v2/bson"
	"go.mongodb.org/mongo-driver/v2/mongo"

	"github.com/holdfast-go/holdfast/internal/testutil/k8stest"
	"github.com/holdfast-go/holdfast/store/mongostore/mongotest"
	"github.com/holdfast-go/holdfast/store/s3store/s3test"
)

func init() {
	storeKinds = append(storeKinds,
		storeKind{"kubernetes", v030, startKubernetes, kvLacks},
		storeKind{"s3", v030, startS3, kvLacks},
		storeKind{"mongodb", v030, startMongoDB, kvLacks},
	)
}

func kvStore(server kvServer, url string) store {
	return store{format: kvFormat{server}, url: url + "&timeout=1m", base: tokenBase}
}

func parseURL(t *testing.T, text string) *url.URL {
	u, err := url.Parse(text)
	must(t, err)
	return u
}

func encode(t *testing.T, value any) []byte {
	text, err := json.Marshal(value)
	must(t, err)
	return text
}

// A namespace has the Leases of one test.
type namespace struct {
	*k8stest.Server
	path string
}

// A leaseObject leaves out the metadata that the server assigns.
type leaseObject struct {
	Metadata struct {
		Name        string            `json:"name"`
		Labels      map[string]string `json:"labels"`
		Annotations map[string]string `json:"annotations"`
	} `json:"metadata"`
	Spec json.RawMessage `json:"spec"`
}

const recordAnnotation = "holdfast-go.github.io/record"

func startKubernetes(t *testing.T) store {
	server := k8stest.Shared(t)
	name := server.Namespace(t)
	return kvStore(namespace{server, k8stest.Leases(name)}, server.URLFor(name, server.AdminKubeconfig()))
}

func (n namespace) documents(t *testing.T) (all []document) {
	var list struct{ Items []leaseObject }
	must(t, json.Unmarshal([]byte(n.Do(t, "GET", n.path, "")), &list))
	for _, l := range list.Items {
		record := l.Metadata.Annotations[recordAnnotation]
		delete(l.Metadata.Annotations, recordAnnotation)
		all = append(all, document{l.Metadata.Name, record, encode(t, l)})
	}
	return all
}

func (d document) lease(t *testing.T) string {
	var l leaseObject
	must(t, json.Unmarshal(d.Envelope, &l))
	l.Metadata.Annotations[recordAnnotation] = d.Record
	return string(encode(t, l))
}

func (n namespace) create(t *testing.T, d document) { n.Do(t, "POST", n.path, d.lease(t)) }

func (n namespace) replaceRecord(t *testing.T, d document) {
	n.Do(t, "PATCH", n.path+"/"+d.Key, d.lease(t))
}

// A bucket belongs to one test, so that the prefix in the listed keys is always the same.
type bucket struct {
	*s3test.Server
	name string
}

func startS3(t *testing.T) store {
	b := bucket{s3test.Shared(t), strings.ToLower(rand.Text())}
	b.Do(t, "PUT", b.name, "")
	u := parseURL(t, b.URL(t))
	u.Host, u.Path = b.name, "/app"
	return kvStore(b, u.String())
}

func (b bucket) documents(t *testing.T) (all []document) {
	var list struct {
		Keys []string `xml:"Contents>Key"`
	}
	must(t, xml.Unmarshal([]byte(b.Do(t, "GET", b.name, "")), &list))
	for _, key := range list.Keys {
		all = append(all, document{Key: key, Record: b.Do(t, "GET", b.name+"/"+key, "")})
	}
	return all
}

func (b bucket) create(t *testing.T, d document) { b.Do(t, "PUT", b.name+"/"+d.Key, d.Record) }

func (b bucket) replaceRecord(t *testing.T, d document) { b.create(t, d) }

// A collection has its envelopes in Extended JSON.
type collection struct{ *mongo.Collection }

func startMongoDB(t *testing.T) store {
	server := mongotest.Shared(t)
	url := server.URL(t)
	return kvStore(collection{server.Client(t).Database(parseURL(t, url).Path[1:]).Collection("holdfast_locks")}, url)
}

func (c collection) documents(t *testing.T) (all []document) {
	cursor, err := c.Find(t.Context(), bson.D{})
	must(t, err)
	for cursor.Next(t.Context()) {
		var fields bson.D
		must(t, cursor.Decode(&fields))
		envelope, err := bson.MarshalExtJSON(slices.DeleteFunc(fields, func(e bson.E) bool { return e.Key == "record" }), false, false)
		must(t, err)
		all = append(all, document{cursor.Current.Lookup("_id").StringValue(), cursor.Current.Lookup("record").StringValue(), envelope})
	}
	must(t, cursor.Err())
	return all
}

func (c collection) create(t *testing.T, d document) {
	var fields bson.M
	must(t, bson.UnmarshalExtJSON(d.Envelope, false, &fields))
	// The server replaces an empty timestamp by its own logical time.
	fields["record"], fields["tick"] = d.Record, bson.Timestamp{}
	_, err := c.InsertOne(t.Context(), fields)
	must(t, err)
}

func (c collection) replaceRecord(t *testing.T, d document) {
	_, err := c.UpdateByID(t.Context(), d.Key, bson.M{"$set": bson.M{"record": d.Record}})
	must(t, err)
}
