package integration

import (
	"errors"
	"fmt"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
	"github.com/holdfast-go/holdfast/store/internal/storetest"
	"github.com/holdfast-go/holdfast/store/redisstore"
)

func TestEveryScriptNamesAKey(t *testing.T)       { testProxyMode(t, "keyless-refused") }
func TestShardsHaveOwnScriptCaches(t *testing.T)  { testProxyMode(t, "keyless-to-one") }
func TestScriptsAreRoutedByFirstKey(t *testing.T) { testProxyMode(t, "first-key") }
func TestCrossSlotIsEnforced(t *testing.T)        { testProxyMode(t, "crossslot") }
func TestLocksThroughEnvoy(t *testing.T)          { testProxyMode(t, "envoy") }

// testProxyMode uses three shards through a proxy. They lose their scripts halfway.
func testProxyMode(t *testing.T, mode string) {
	t.Parallel()
	for _, variant := range []struct {
		name, layout string
		prepare      func(*testing.T, *redistest.Server)
	}{
		{"hash", "hash", func(*testing.T, *redistest.Server) {}},
		{"string-without-info", "string", func(_ *testing.T, s *redistest.Server) { s.Do("ACL", "SETUSER", "default", "-info") }},
		{"promoted", "hash", func(t *testing.T, s *redistest.Server) { // tokens then need epochs
			redistest.Demote(t, s)
			s.Do("REPLICAOF", "no", "one")
		}},
	} {
		t.Run(variant.name, func(t *testing.T) {
			t.Parallel()
			p := redistest.StartProxy(t, redistest.ProxyModes()[mode], 3)
			for _, s := range p.Shards {
				variant.prepare(t, s)
			}
			useTwentyLocks(t, p.URL()+"?layout="+variant.layout, longTTL.TTL, func() {
				for _, s := range p.Shards {
					s.Do("SCRIPT", "FLUSH")
				}
			})
			if scripts := p.KeylessScripts(); len(scripts) > 0 {
				t.Errorf("scripts without a key: %.80q", scripts)
			}
		})
	}
}

// useTwentyLocks acquires 20 locks, lets a second client wait for one, and calls
// whileHeld. It then renews, lists, diagnoses and releases, and passes all locks to the
// second client.
func useTwentyLocks(t *testing.T, url string, ttl time.Duration, whileHeld func()) {
	t.Helper()
	a, store := openStore(t, url, *longTimeout)
	b := openURL(t, url)
	leases := make([]*holdfast.Lease, 20)
	for i := range leases {
		var err error
		if leases[i], err = a.Mutex(fmt.Sprint("job", i), &holdfast.MutexOptions{TTL: ttl}).TryLock(t.Context()); err != nil {
			t.Fatal(err)
		}
	}
	waiter := async(func() error { return b.Do(t.Context(), leases[0].Name(), noop) })
	whileHeld()
	renewTogether(t, store, leases, ttl)
	testutil.Eventually(t, "the other client lists all locks", func() bool {
		holders, err := b.Holders(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		return len(holders) == len(leases)
	})
	if found, err := a.Diagnose(t.Context()); err != nil {
		t.Error(err)
	} else if found[0].Severity == holdfast.Critical {
		t.Errorf("unexpected finding: %+v", found[0])
	}
	for _, l := range leases {
		if _, err := b.Mutex(l.Name(), nil).TryLock(t.Context()); !errors.Is(err, holdfast.ErrHeld) {
			t.Errorf("TryLock of held lock %s: %v, want ErrHeld", l.Name(), err)
		}
		if err := errors.Join(l.Check(), storetest.Unlock(l)); err != nil {
			t.Error(err)
		}
	}
	if err := testutil.Receive(t, "the waiter's result", waiter); err != nil {
		t.Error(err)
	}
	for _, l := range leases {
		next, err := b.Mutex(l.Name(), nil).TryLock(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		if err := storetest.Unlock(next); err != nil || next.Token() <= l.Token() {
			t.Errorf("%s: token %d follows %d; Unlock: %v", l.Name(), next.Token(), l.Token(), err)
		}
	}
}

// renewTogether renews the leases in one batch, as the renewer does.
func renewTogether(t *testing.T, store *redisstore.Store, leases []*holdfast.Lease, ttl time.Duration) {
	t.Helper()
	var holds []driver.Hold
	for _, l := range leases {
		found, err := store.Inspect(t.Context(), l.Name())
		if err != nil || len(found) != 1 {
			t.Fatalf("Inspect(%q) = %v, %v; want one hold", l.Name(), found, err)
		}
		holds = append(holds, driver.Hold{Name: l.Name(), Kind: driver.Mutex, Owner: found[0].Owner, Token: l.Token(), TTL: ttl})
	}
	store.Renew(waitContext(t), holds, func(i int, _ driver.Validity, err error) {
		if err != nil {
			t.Errorf("renew %s: %v", holds[i].Name, err)
		}
	})
}
