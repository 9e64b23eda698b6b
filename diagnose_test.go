package holdfast_test

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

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

// slowFailoverStore reports a failover that a TTL of 80 s outlasts.
type slowFailoverStore struct{ driver.Store }

func (slowFailoverStore) Diagnose(context.Context) ([]driver.Finding, error) {
	return []driver.Finding{{Check: "failover-time", Severity: driver.Fine, NeededTTL: 80 * time.Second}}, nil
}

func TestDiagnoseComparesTheFailoverWithTheDefaultTTL(t *testing.T) {
	for ttl, want := range map[time.Duration]string{0: "warning [{URL ttl=80s}]", time.Minute: "warning [{URL ttl=80s}]", 80 * time.Second: "fine []"} {
		synctest.Test(t, func(t *testing.T) {
			c, err := holdfast.New(slowFailoverStore{memstore.NewServer().Store()}, &holdfast.Options{TTL: ttl})
			if err != nil {
				t.Fatal(err)
			}
			defer c.Close(t.Context())
			found, err := c.Diagnose(t.Context())
			if err != nil || fmt.Sprint(found[0].Severity, found[0].Settings) != want {
				t.Errorf("with a TTL of %v, Diagnose = %+v, %v; want %s", ttl, found, err, want)
			}
		})
	}
}
