//go:build soak

package mongostore

import (
	"context"
	"sync"
	"testing"
	"time"

	"go.mongodb.org/mongo-driver/v2/bson"
	"go.mongodb.org/mongo-driver/v2/mongo/options"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
	"github.com/holdfast-go/holdfast/store/mongostore/mongotest"
)

func TestErrorsNameAFullPool(t *testing.T) {
	t.Parallel()
	const size = 2
	db := mongotest.Shared(t).Client(t, options.Client().SetMaxPoolSize(size)).Database(servertest.Name())
	c, short := newClient(t, db), &holdfast.MutexOptions{TTL: 3 * time.Second}
	orders := db.Collection("orders")
	servertest.Check(t, errorOf(orders.InsertOne(t.Context(), bson.M{})))
	lease, err := c.Mutex("held", short).Lock(t.Context())
	servertest.Check(t, err)

	var wg sync.WaitGroup
	defer wg.Wait()
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	for range size {
		wg.Go(func() { orders.FindOne(ctx, bson.M{"$where": "sleep(20000)"}) })
	}
	testutil.Receive(t, "the loss", lease.Context().Done())
	const remedy = "keeps that pool busy, give Holdfast a client of its own"
	wantError(t, lease.Check(), holdfast.ErrLost, remedy)
	wantError(t, errorOf(c.Mutex("other", short).TryLock(t.Context())), holdfast.ErrUnavailable, remedy)
}
