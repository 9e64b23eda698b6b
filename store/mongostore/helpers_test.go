package mongostore

import (
	"cmp"
	"context"
	"testing"

	"go.uber.org/goleak"

	"github.com/holdfast-go/holdfast/internal/testutil"
	_ "github.com/holdfast-go/holdfast/internal/testutil/dnstest" // keeps lookups in the process
	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
	"github.com/holdfast-go/holdfast/store/kvstore"
	"github.com/holdfast-go/holdfast/store/mongostore/internal/conn"
	"github.com/holdfast-go/holdfast/store/mongostore/internal/mongourl"
)

func TestMain(m *testing.M) {
	goleak.VerifyTestMain(m, goleak.IgnoreAnyFunction(servertest.ProcessGoroutine))
}

func openBackend(tb testing.TB, url string) *backend {
	tb.Helper()
	config, err := mongourl.Parse(url, func(string) string { return "" })
	servertest.Check(tb, err)
	if !testutil.Soak { // The faults of the soak rely on the default.
		config.Timeout = cmp.Or(config.Timeout, testutil.Timeout)
	}
	b := newBackend(conn.Open(config))
	tb.Cleanup(func() { b.Close(context.Background()) })
	return b
}

func errorOf[T any](_ T, err error) error { return err }

func create(ctx context.Context, b *backend, key string) (kvstore.Item, error) {
	return b.Put(ctx, kvstore.Write{Old: kvstore.Item{Key: key}, Space: kvstore.Locks, Name: "$name", Data: []byte("{}")})
}

var wantError = testutil.WantError("secret")
