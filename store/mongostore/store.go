package mongostore

import (
	"cmp"
	"context"
	"os"

	"go.mongodb.org/mongo-driver/v2/mongo"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/lockerr"
	"github.com/holdfast-go/holdfast/store/internal/storeutil"
	"github.com/holdfast-go/holdfast/store/kvstore"
	"github.com/holdfast-go/holdfast/store/mongostore/internal/conn"
	"github.com/holdfast-go/holdfast/store/mongostore/internal/mongourl"
)

func init() {
	holdfast.Register("mongodb", Open)
	holdfast.Register("mongodb+srv", Open)
}

// Options configures [New]. A nil *Options selects the defaults.
type Options struct {
	// Collection holds the locks. It defaults to "holdfast_locks", and is created on first use.
	Collection string

	// Client configures the lock client.
	Client holdfast.Options
}

// Open returns a client for the deployment at url. Unless o.NoPing is set, it checks that
// the collection can be read. The context applies only to that check.
func Open(ctx context.Context, url string, o *holdfast.Options) (*holdfast.Client, error) {
	config, err := mongourl.Parse(url, os.Getenv)
	if err != nil {
		return nil, err
	}
	opts := storeutil.ClientOptions(url, o)
	opts.Timeout = cmp.Or(opts.Timeout, config.Timeout)
	config.Timeout = opts.Timeout
	return storeutil.Open(ctx, kvstore.New(newBackend(conn.Open(config)), nil), &opts)
}

// New returns a lock client that uses the connections and credentials of db. It sends no
// request, and closing the lock client does not disconnect db.
// Open one client, share it, and close it when done.
//
// Give it a mongo.Client of its own, or use [Open]. Each request borrows a connection, so
// locks are lost if the application keeps the whole pool busy for most of a TTL.
//
// The codecs, concerns and read preference of db do not apply to locks. Neither does a
// session or transaction in the context of a call.
func New(db *mongo.Database, o *Options) (*holdfast.Client, error) {
	s, err := NewStore(db, o)
	if err != nil {
		return nil, err
	}
	return holdfast.New(s, &cmp.Or(o, &Options{}).Client)
}

// NewStore is like [New], but returns the store. Of Options.Client, only Timeout applies.
func NewStore(db *mongo.Database, o *Options) (*kvstore.Store, error) {
	if db == nil || db.Client() == nil {
		return nil, lockerr.Invalid("the MongoDB database is nil or has no client; get it from Client.Database")
	}
	o = cmp.Or(o, &Options{})
	collection := cmp.Or(o.Collection, mongourl.DefaultCollection)
	if err := mongourl.CheckPlace(db.Name(), collection); err != nil {
		return nil, err
	}
	return kvstore.New(newBackend(conn.Borrow(db, collection, o.Client.Timeout)), nil), nil
}
