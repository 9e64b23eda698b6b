//go:build soak

package mongostore

import (
	"context"
	"errors"
	"fmt"
	"reflect"
	"strings"
	"sync"
	"testing"
	"time"

	"go.mongodb.org/mongo-driver/v2/bson"
	"go.mongodb.org/mongo-driver/v2/mongo"
	"go.mongodb.org/mongo-driver/v2/mongo/options"
	"go.mongodb.org/mongo-driver/v2/mongo/readconcern"
	"go.mongodb.org/mongo-driver/v2/mongo/readpref"
	"go.mongodb.org/mongo-driver/v2/mongo/writeconcern"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
	"github.com/holdfast-go/holdfast/store/kvstore"
	"github.com/holdfast-go/holdfast/store/mongostore/internal/conn"
	"github.com/holdfast-go/holdfast/store/mongostore/mongotest"
)

func open(t *testing.T, url string) *holdfast.Client {
	t.Helper()
	c, err := holdfast.Open(t.Context(), url, nil)
	servertest.Check(t, err)
	t.Cleanup(func() { c.Close(t.Context()) }) // Its context has ended, so Close waits for no lease.
	return c
}

func newClient(t *testing.T, db *mongo.Database) *holdfast.Client {
	c, err := New(db, nil)
	servertest.Check(t, err)
	t.Cleanup(func() { c.Close(t.Context()) })
	return c
}

func borrow(t *testing.T, db *mongo.Database) *backend {
	b := newBackend(conn.Borrow(db, "holdfast_locks", 0))
	t.Cleanup(b.client.Close)
	return b
}

// follow returns the items of a watch, which must last until the test ends.
func follow(t *testing.T, b *backend, key string) <-chan kvstore.Item {
	items := make(chan kvstore.Item, 10)
	var wg sync.WaitGroup
	t.Cleanup(wg.Wait)
	wg.Go(func() {
		defer close(items)
		if err := b.Watch(t.Context(), key, func(item kvstore.Item) { items <- item }); t.Context().Err() == nil {
			t.Errorf("Watch: %v", err)
		}
	})
	return items
}

func TestUsersSettingsAndTransactionDoNotApply(t *testing.T) {
	s, name, registry := mongotest.Shared(t), servertest.Name(), bson.NewRegistry()
	registry.RegisterTypeEncoder(reflect.TypeFor[string](), bson.ValueEncoderFunc(func(bson.EncodeContext, bson.ValueWriter, reflect.Value) error {
		return errors.New("the user's codec was called")
	}))
	client := s.Client(t, options.Client().SetRegistry(registry).SetBSONOptions(&options.BSONOptions{OmitEmpty: true}).
		SetWriteConcern(writeconcern.Unacknowledged()).SetReadConcern(readconcern.Available()).SetReadPreference(readpref.Secondary()).
		SetServerAPIOptions(options.ServerAPI(options.ServerAPIVersion1).SetStrict(true)))
	c := newClient(t, client.Database(name))
	session, err := client.StartSession()
	servertest.Check(t, err)
	servertest.Check(t, session.StartTransaction(options.Transaction().SetWriteConcern(writeconcern.Majority())))
	ctx, b := mongo.NewSessionContext(t.Context(), session), borrow(t, client.Database(name))
	lease, err := c.Mutex("$version", nil).TryLock(ctx)
	servertest.Check(t, err)
	servertest.Check(t, errorOf(create(ctx, b, "k")))
	session.EndSession(ctx) // aborts
	testutil.Receive(t, "the item", follow(t, b, "k"))
	wantError(t, errorOf(open(t, "mongodb://"+s.Addr()+"/"+name).Mutex("$version", nil).TryLock(t.Context())), holdfast.ErrHeld, "")
	servertest.Check(t, s.Client(t).Database(name).Collection("holdfast_locks").FindOne(t.Context(), bson.M{"name": "$version"}).Err())
	servertest.Check(t, errors.Join(lease.Unlock(), c.Close(t.Context()), errorOf(b.Get(t.Context(), "k"))))
}

func TestCollationNeitherJoinsNorHidesNames(t *testing.T) {
	db := mongotest.Shared(t).Client(t).Database(servertest.Name())
	collation := &options.Collation{Locale: "da", Strength: 1, NumericOrdering: true, Alternate: "shifted"}
	servertest.Check(t, db.CreateCollection(t.Context(), "holdfast_locks", options.CreateCollection().SetCollation(collation)))
	b := borrow(t, db)
	for i := range pageSize {
		for _, prefix := range []string{"a", "A", "á-0"} {
			servertest.Check(t, errorOf(create(t.Context(), b, b.Key(kvstore.Locks, fmt.Sprint(prefix, i)))))
		}
	}
	listed := 0
	for cursor, more := "", true; more; {
		page, err := b.List(t.Context(), kvstore.Locks, cursor)
		servertest.Check(t, err)
		listed, cursor, more = listed+len(page.Items), page.Next, page.Next != ""
	}
	if listed != 3*pageSize {
		t.Errorf("List returned %d of %d items", listed, 3*pageSize)
	}
}

func TestManyWatchesLeaveConnectionsForRenewals(t *testing.T) {
	db := mongotest.Shared(t).Client(t, options.Client().SetMaxPoolSize(3)).Database(servertest.Name())
	c := newClient(t, db)
	lease, err := c.Mutex("held", &holdfast.MutexOptions{TTL: 3 * time.Second}).Lock(t.Context())
	servertest.Check(t, err)
	b, items := borrow(t, db), make([]kvstore.Item, 1500)
	for i := range items {
		items[i], err = create(t.Context(), b, fmt.Sprint(i))
		servertest.Check(t, err)
	}
	var watches []<-chan kvstore.Item
	for _, item := range items {
		watches = append(watches, follow(t, b, item.Key))
	}
	for i, item := range items {
		testutil.Receive(t, "the item", watches[i])
		servertest.Check(t, b.Delete(t.Context(), item))
	}
	for i, item := range items {
		if got := testutil.Receive(t, "the deletion", watches[i]); got.Key != item.Key || got.Version != "" {
			t.Fatalf("the watch of %s reported %+v", item.Key, got)
		}
	}
	servertest.Check(t, lease.Unlock())
}

func TestHolderRenewsWhileItsClientAwaitsManyNames(t *testing.T) {
	const names = 2000
	s, name := mongotest.Shared(t), servertest.Name()
	other := open(t, "mongodb://"+s.Addr()+"/"+name)
	for i := range names {
		servertest.Check(t, errorOf(other.Mutex(fmt.Sprint(i), &holdfast.MutexOptions{TTL: time.Hour}).Lock(t.Context())))
	}
	c := newClient(t, s.Client(t, options.Client().SetMaxPoolSize(5)).Database(name))
	lease, err := c.Mutex("held", &holdfast.MutexOptions{TTL: 3 * time.Second}).Lock(t.Context())
	servertest.Check(t, err)
	ctx, cancel := context.WithTimeout(t.Context(), 15*time.Second)
	defer cancel()
	var wg sync.WaitGroup
	for i := range names {
		wg.Go(func() {
			if _, err := c.Mutex(fmt.Sprint(i), nil).Lock(ctx); err == nil {
				t.Errorf("%d has two holders", i)
			}
		})
	}
	wg.Wait()
	servertest.Check(t, lease.Unlock())
}

func TestStreamEndsWhenUnusedOrDropped(t *testing.T) {
	db := mongotest.Shared(t).Client(t).Database(servertest.Name())
	b := borrow(t, db)
	servertest.Check(t, errorOf(create(t.Context(), b, "k")))
	ctx, cancel := context.WithCancel(t.Context())
	wantError(t, b.Watch(ctx, "k", func(kvstore.Item) { cancel() }), context.Canceled, "")
	testutil.Eventually(t, "the stream is closed", func() bool { return db.Client().NumberSessionsInProgress() == 0 })
	ctx, cancel = context.WithTimeout(t.Context(), stallLimit/2)
	defer cancel()
	wantError(t, b.Watch(ctx, "k", func(kvstore.Item) { servertest.Check(t, db.Drop(ctx)) }), errWatchEnded, "")
}

func TestDoctorReportsSettingsAndDeletions(t *testing.T) {
	s := mongotest.Shared(t)
	b := openBackend(t, s.URL(t)+"&w=1&collection=c")
	c := s.Client(t).Database(b.client.Config.Database).Collection("c")
	wantFinding(t, b, "consistency", driver.Warning, "with w")
	wantFinding(t, b, "watch", driver.Fine, "wakes")
	wantFinding(t, b, "collection", driver.Fine, "will create")
	servertest.Check(t, errorOf(create(t.Context(), b, "k")))
	wantFinding(t, b, "collection", driver.Fine, "not capped")
	servertest.Check(t, errorOf(c.Indexes().CreateOne(t.Context(), mongo.IndexModel{Keys: bson.M{"modified": 1}, Options: options.Index().SetExpireAfterSeconds(0)})))
	wantFinding(t, b, "collection", driver.Critical, "TTL index")
	servertest.Check(t, c.Drop(t.Context()))
	servertest.Check(t, c.Database().CreateCollection(t.Context(), "c", options.CreateCollection().SetCapped(true).SetSizeInBytes(4096)))
	wantFinding(t, b, "collection", driver.Critical, "capped")
}

func TestViewAndValidatorAreRefused(t *testing.T) {
	db := mongotest.Shared(t).Client(t).Database(servertest.Name())
	b := borrow(t, db)
	servertest.Check(t, db.CreateView(t.Context(), b.collection, "other", bson.A{}))
	wantError(t, errorOf(create(t.Context(), b, "k")), driver.ErrRefused, "view")
	servertest.Check(t, db.Drop(t.Context()))
	servertest.Check(t, db.CreateCollection(t.Context(), b.collection, options.CreateCollection().SetValidator(bson.M{"a": 1})))
	wantError(t, errorOf(create(t.Context(), b, "k")), driver.ErrRefused, "validator")
}

func TestThrottlingIsTemporary(t *testing.T) {
	s := mongotest.Start(t, mongotest.Options{Standalone: true, Args: []string{"--setParameter=enableTestCommands=true"}})
	s.Admin("configureFailPoint", "failCommand", bson.M{"mode": "alwaysOn", "data": bson.M{"failCommands": bson.A{"findAndModify"}, "errorCode": 462}})
	wantError(t, errorOf(create(t.Context(), openBackend(t, s.URL(t)), "k")), driver.ErrTemporary, "throttling")
}

func wantFinding(t *testing.T, b *backend, check string, severity driver.Severity, text string) {
	t.Helper()
	all, err := b.Diagnose(t.Context())
	servertest.Check(t, err)
	for _, f := range all {
		if f.Check == check && f.Severity == severity && strings.Contains(f.Found, text) {
			return
		}
	}
	t.Errorf("the findings lack %s (%v) with %q: %+v", check, severity, text, all)
}
