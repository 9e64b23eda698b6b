package s3store

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/xml"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"path"
	"strings"
	"sync/atomic"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/lazyregexp"
	"github.com/holdfast-go/holdfast/store/internal/httpcall"
	"github.com/holdfast-go/holdfast/store/kvstore"
)

// A backend keeps each record in an object, whose ETag is the version.
type backend struct {
	client         *httpcall.Client
	ownsClient     bool
	keys           *keyring
	url            *url.URL
	bucket, region string
	object         ObjectOptions
	requesterPays  bool
	prefix         string        // empty, or with a final slash
	timeout        time.Duration // of one request
	skew           atomic.Int64  // corrects the time in signatures

	creates, matches check
	form             atomic.Pointer[etagForm]
	updated          atomic.Bool // an update in that form has succeeded
}

func newBackend(cfg aws.Config, s *settings) (*backend, error) {
	u, region, err := s.locate(cfg)
	if err != nil {
		return nil, err
	}
	b := &backend{
		keys: newKeyring(cfg, s), url: u, bucket: s.bucket, region: region,
		prefix: s.folder(), object: s.Object, requesterPays: s.RequesterPays, timeout: cmp.Or(s.Client.Timeout, 3*time.Second),
	}
	b.client, b.ownsClient = s.httpClient(cfg, u.Hostname())
	quoted, bare := newForm(b, `"`), newForm(b, "")
	quoted.other, bare.other, b.creates = bare, quoted, newCheck(quoted.probePut("If-None-Match", ""))
	b.matches = newCheck(b.probeMatch)
	b.form.Store(quoted)
	return b, nil
}

// Info allows for Amazon S3, which rounds the date of a success up, and gives an error one that is
// up to two seconds earlier.
func (b *backend) Info() kvstore.Info {
	return kvstore.Info{
		Name: "s3", Resolution: time.Second, AbsentLag: 2 * time.Second, RoundsUp: true,
		PingKey: b.probeKey("ping"), Place: "objects under " + b.url.String() + "/" + b.prefix,
	}
}

var recordFile = lazyregexp.New(`^[\w-]*\.[0-9a-f]{32}\.json$`)

func (b *backend) Key(space kvstore.Space, name string) string {
	return b.prefix + relativeKey(space, name)
}

// relativeKey shows the start of the name to people, and tells names apart by a hash. Servers on a
// file system limit a key's length, may ignore its case, and cannot have both "a" and "a/b".
func relativeKey(space kvstore.Space, name string) string {
	readable := strings.Map(func(r rune) rune {
		if special(r) {
			return '_'
		}
		return r
	}, name)
	sum := sha256.Sum256([]byte(name))
	return fmt.Sprintf("%s/%.64s.%x.json", space, readable, sum[:16])
}

func (b *backend) Get(ctx context.Context, key string) (kvstore.Item, error) {
	r, err := b.send(ctx, request{method: http.MethodGet, key: key})
	switch {
	case errors.Is(err, httpcall.ErrTooLarge):
		return kvstore.Item{}, fmt.Errorf("%w: the object %s is too large for a record; move it", driver.ErrKind, key)
	case err != nil:
		return kvstore.Item{}, err
	case r.absent():
		return kvstore.Item{Key: key, Now: r.Date}, nil
	case r.Code == "AccessDenied":
		return kvstore.Item{}, b.explainDeniedRead(ctx, r)
	case !r.OK():
		return kvstore.Item{}, b.explain(r)
	case strings.HasPrefix(r.Header.Get("Content-Type"), "text/html"):
		return kvstore.Item{}, refused("the reply is a web page; %s", notS3)
	case len(r.Body) == 0 && r.Header.Get("ETag") != "":
		return kvstore.Item{}, fmt.Errorf("%w: the object %s is empty; delete it", driver.ErrKind, key)
	}
	return r.item(r.Body, driver.ErrRefused)
}

// item returns the object that a request has read or written, or an error of the given class.
func (r *reply) item(data []byte, class error) (kvstore.Item, error) {
	version := strings.Trim(r.Header.Get("ETag"), `"`)
	if version == "" || strings.HasPrefix(version, "W/") {
		return kvstore.Item{}, fmt.Errorf("%w: the reply has no strong ETag; %s", class, notS3)
	}
	modified, _ := http.ParseTime(r.Header.Get("Last-Modified"))
	return kvstore.Item{Key: r.request.key, Data: data, Version: version, Now: r.Date, Modified: modified}, nil
}

func (b *backend) List(ctx context.Context, space kvstore.Space, cursor string) (kvstore.Page, error) {
	folder := b.prefix + string(space) + "/"
	// The delimiter leaves out the locks of a longer prefix.
	query := url.Values{"list-type": {"2"}, "prefix": {folder}, "delimiter": {"/"}, "max-keys": {"500"}, "encoding-type": {"url"}}
	if cursor != "" {
		query.Set("continuation-token", cursor)
	}
	var list struct {
		XMLName               xml.Name `xml:"ListBucketResult"`
		IsTruncated           bool
		NextContinuationToken string
		Contents              []struct {
			Key, ETag    string
			LastModified time.Time
		}
	}
	r, err := b.readBucket(ctx, query, &list)
	if err != nil {
		return kvstore.Page{}, err
	}
	page := kvstore.Page{Now: r.Date, Partial: true}
	if list.IsTruncated {
		if page.Next = list.NextContinuationToken; page.Next == "" || page.Next == cursor {
			return kvstore.Page{}, refused("the server cannot continue a listing; use one that has ListObjectsV2")
		}
	}
	for _, o := range list.Contents {
		// Servers encode keys differently, but a record's own part needs no encoding.
		if file := path.Base(strings.ReplaceAll(o.Key, "%2F", "/")); recordFile().MatchString(file) {
			page.Items = append(page.Items, kvstore.Item{Key: folder + file, Version: strings.Trim(o.ETag, `"`), Modified: o.LastModified})
		}
	}
	return page, nil
}

// readBucket decodes a listing or a setting of the bucket into v.
func (b *backend) readBucket(ctx context.Context, query url.Values, v any) (*reply, error) {
	r, err := b.send(ctx, request{method: http.MethodGet, query: query})
	switch {
	case err != nil:
		return nil, err
	case r.Code == "NoSuchLifecycleConfiguration":
	case !r.OK():
		return nil, b.explain(r)
	case xml.Unmarshal(r.Body, v) != nil:
		return nil, refused("the reply is not the XML of S3; %s", notS3)
	}
	return r, nil
}

func (b *backend) Close(context.Context) error {
	if b.ownsClient {
		b.client.CloseIdle()
	}
	return nil
}
