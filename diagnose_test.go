package holdfast_test

import (
	"context"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/store/memstore"
)

// firstKeyStore finds only the first hold of a batch, like a store whose proxy sends the
// whole batch to the shard of its first key.
type firstKeyStore struct{ driver.Store }

func (s firstKeyStore) Renew(ctx context.Context, holds []driver.Hold, done func(int, driver.Validity, error)) {
	s.Store.Renew(ctx, holds[:1], done)
	for i := 1; i < len(holds); i++ {
		done(i, driver.Validity{}, driver.ErrGone)
	}
}

func TestProbeRenewsSeveralLocksTogether(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c, err := holdfast.New(firstKeyStore{memstore.NewServer().Store()}, nil)
		if err != nil {
			t.Fatal(err)
		}
		defer c.Close(t.Context())
		for range 2 { // the first probe must release all its locks
			found, err := c.Diagnose(t.Context())
			if err != nil || found[0].Severity != holdfast.Critical || !strings.Contains(found[0].Found, `renew "holdfast:doctor:1"`) {
				t.Fatalf("Diagnose = %+v, %v; want a failed renewal", found, err)
			}
		}
	})
}
