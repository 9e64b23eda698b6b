package mongostore

import (
	"context"
	"crypto/rand"
	"crypto/sha256"
	"errors"
	"fmt"
	"sync/atomic"
	"time"

	"go.mongodb.org/mongo-driver/v2/bson"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/store/kvstore"
	"github.com/holdfast-go/holdfast/store/mongostore/internal/conn"
)

// pageSize keeps a page, which is one document, below MongoDB's limit of 16 MiB.
const pageSize = min(200, 15<<20/kvstore.MaxRecordBytes)

// A backend keeps each record in a document with these fields:
//
//	_id          the key
//	space, name  what the key stands for
//	record       the JSON text
//	version      a random string
//	modified     the server's time of the write
//	tick         the cluster's logical time, after the previous write's event and before this one's
type backend struct {
	client     *conn.Client
	collection string
	deployment atomic.Pointer[deployment]
	lostReply  atomic.Pointer[time.Time] // when a write last had an unknown outcome
	majority   majorityCheck
	streams    streamSet
	firstReads chan struct{} // limits those of new watches, so that renewals need not queue behind them
}

func newBackend(client *conn.Client) *backend {
	return &backend{client: client, collection: client.Config.Collection, firstReads: make(chan struct{}, 4)}
}

func (b *backend) Info() kvstore.Info {
	return kvstore.Info{Name: "mongodb", Place: "database " + b.client.Config.Database + ", collection " + b.collection}
}

// Key hashes the name, because the collation of a collection can make different names equal.
func (b *backend) Key(space kvstore.Space, name string) string {
	return fmt.Sprintf("%s/%x", space, sha256.Sum256([]byte(name)))
}

func (b *backend) Get(ctx context.Context, key string) (kvstore.Item, error) {
	docs, now, err := b.find(ctx, bson.M{"$match": bson.M{"_id": key}})
	if err != nil || len(docs) == 0 {
		return kvstore.Item{Key: key, Now: now}, err
	}
	item, err := b.decode(key, docs[0])
	item.Now = now
	return item, err
}

func (b *backend) List(ctx context.Context, space kvstore.Space, cursor string) (kvstore.Page, error) {
	match := bson.M{"_id": bson.M{"$gt": cursor}, "space": space}
	docs, now, err := b.find(ctx, bson.M{"$match": match}, bson.M{"$sort": bson.M{"_id": 1}}, bson.M{"$limit": pageSize})
	page := kvstore.Page{Now: now}
	for _, doc := range docs {
		key, _ := doc.Lookup("_id").StringValueOK()
		if item, err := b.decode(key, doc); err == nil {
			page.Items = append(page.Items, item)
		}
		if len(docs) == pageSize {
			page.Next = key
		}
	}
	return page, err
}

// find returns the result of a pipeline and the server's time. $facet yields a document to
// carry the time even if nothing matches.
func (b *backend) find(ctx context.Context, stages ...any) ([]bson.Raw, time.Time, error) {
	if err := b.client.CheckCapitals(ctx); err != nil {
		return nil, time.Time{}, err
	}
	reply, err := b.aggregate(ctx, append(stages,
		bson.M{"$facet": bson.M{"docs": bson.A{bson.M{"$match": bson.M{}}}}},
		bson.M{"$addFields": bson.M{"now": "$$NOW"}}))
	if err != nil {
		return nil, time.Time{}, err
	}
	var batch []struct {
		Docs []bson.Raw
		Now  time.Time
	}
	switch err := reply.Lookup("cursor", "firstBatch").Unmarshal(&batch); {
	case err != nil, len(batch) > 0 && batch[0].Now.IsZero():
		return nil, time.Time{}, fmt.Errorf("%w: the reply lacks the server's time; use MongoDB 4.4 or later", driver.ErrRefused)
	case len(batch) == 0: // A router runs no pipeline until the database exists.
		h, err := b.hello(ctx)
		return nil, h.LocalTime, err
	}
	return batch[0].Docs, batch[0].Now, nil
}

// Put uses update operators, because a pipeline would read a name like "$a" as a field.
func (b *backend) Put(ctx context.Context, w kvstore.Write) (kvstore.Item, error) {
	version, expected, create := rand.Text(), w.Old.Version, w.Old.Version == ""
	if create {
		expected = version // No document has it, so the upsert inserts or meets a duplicate _id.
	}
	doc, err := b.modify(ctx, w.Old.Key, expected, bson.M{"upsert": create, "new": true, "update": bson.M{
		"$set":         bson.M{"space": w.Space, "name": w.Name, "record": string(w.Data), "version": version},
		"$currentDate": bson.M{"modified": true, "tick": bson.M{"$type": "timestamp"}},
	}})
	if err != nil {
		return kvstore.Item{}, err
	}
	now, _ := doc.Lookup("modified").TimeOK()
	return kvstore.Item{Key: w.Old.Key, Data: w.Data, Version: version, Now: now, Modified: now}, nil
}

func (b *backend) Delete(ctx context.Context, old kvstore.Item) error {
	_, err := b.modify(ctx, old.Key, old.Version, bson.M{"remove": true})
	return err
}

// modify changes one version of a document, and returns a document with its time.
func (b *backend) modify(ctx context.Context, key, version string, change bson.M) (bson.Raw, error) {
	change["query"], change["fields"] = bson.M{"_id": key, "version": version}, bson.M{"modified": 1}
	reply, err := b.write(ctx, b.command("findAndModify", change))
	if errors.Is(err, driver.ErrUnknown) {
		b.lostReply.Store(new(time.Now()))
	}
	if err != nil {
		return nil, err
	}
	doc, matched := reply.Lookup("value").DocumentOK()
	if !matched {
		return nil, kvstore.ErrConflict
	}
	return doc, nil
}

func (b *backend) command(name string, args bson.M) bson.D {
	cmd := bson.D{{Key: name, Value: b.collection}}
	for key, value := range args {
		cmd = append(cmd, bson.E{Key: key, Value: value})
	}
	return cmd
}

// decode returns the item in a document, with the tick as Private.
func (b *backend) decode(key string, doc bson.Raw) (kvstore.Item, error) {
	record, _ := doc.Lookup("record").StringValueOK()
	version, _ := doc.Lookup("version").StringValueOK()
	if record == "" || version == "" {
		return kvstore.Item{}, fmt.Errorf("%w: Holdfast did not write the document %q in %q; delete it", driver.ErrKind, key, b.collection)
	}
	modified, _ := doc.Lookup("modified").TimeOK()
	return kvstore.Item{Key: key, Data: []byte(record), Version: version, Modified: modified, Private: timestamp(doc.Lookup("tick"))}, nil
}

func timestamp(v bson.RawValue) (t bson.Timestamp) {
	t.T, t.I, _ = v.TimestampOK()
	return t
}

func (b *backend) Close(context.Context) error {
	b.client.Close()
	return nil
}
