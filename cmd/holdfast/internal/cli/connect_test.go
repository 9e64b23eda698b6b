package cli

import (
	"context"
	"errors"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/driver/drivertest"
	"github.com/holdfast-go/holdfast/store/memstore"
)

// A slowStore needs 45 s to connect, which only Ping and Diagnose wait for.
type slowStore struct {
	*drivertest.Faulty
	ready time.Time
}

func (s slowStore) Ping(ctx context.Context) error {
	select {
	case <-time.After(time.Until(s.ready)):
		return nil
	case <-ctx.Done():
		return driver.ErrUnavailable
	}
}

func (s slowStore) Diagnose(ctx context.Context) ([]driver.Finding, error) { return nil, s.Ping(ctx) }

func (s slowStore) Inspect(context.Context, string) ([]driver.Holding, error) {
	if time.Now().Before(s.ready) {
		return nil, driver.ErrUnavailable
	}
	return nil, nil
}

func newSlowStore() slowStore {
	return slowStore{drivertest.NewFaulty(memstore.NewServer().Store()), time.Now().Add(45 * time.Second)}
}

func init() {
	holdfast.Register("slow", func(ctx context.Context, _ string, o *holdfast.Options) (*holdfast.Client, error) {
		c, err := holdfast.New(newSlowStore(), o)
		if err != nil || o.NoPing {
			return c, err
		}
		if err := c.Ping(ctx); err != nil {
			c.Close(ctx)
			return nil, err
		}
		return c, nil
	})
}

func TestOnlyWaitLimitsOpening(t *testing.T) {
	for wait, want := range map[time.Duration]string{0: "", time.Minute: "", time.Second: "within 5s", 20 * time.Second: "within 20s"} {
		synctest.Test(t, func(t *testing.T) {
			in, _ := newTestInspector(t, newSlowStore())
			r := &runner{out: in.out, name: "k"}
			r.flags.store, r.flags.wait = "slow://host", wait
			r.prepare()
			g, err := r.acquire(t.Context())
			if err == nil {
				unlockAll(g.leases)
				r.store.close()
			}
			if (err == nil) != (want == "") || err != nil && !(strings.Contains(err.Error(), want) && strings.Contains(err.Error(), "--wait")) {
				t.Errorf("--wait %v: got %v, want %q", wait, err, want)
			}
		})
	}
}

func TestInspectionWaitsForTheConnection(t *testing.T) {
	for _, url := range []string{"slow://a,b", "slow://a?connect_timeout=60", "slow://a?dial_timeout=1m"} {
		synctest.Test(t, func(t *testing.T) {
			in, _ := newTestInspector(t, newSlowStore())
			in.storeFlags.store = url
			if err := in.withStore(t.Context(), func() error {
				_, err := in.store.client.HoldersOf(t.Context(), "k")
				return err
			}); err != nil {
				t.Errorf("%s: %v", url, err)
			}
		})
	}
}

func TestDoctorHasNoLimitOfItsOwn(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		in, _ := newTestInspector(t, newSlowStore())
		in.storeFlags.store = "slow://host"
		if _, err := in.runChecks(t.Context()); errors.Is(err, holdfast.ErrUnavailable) {
			t.Error(err)
		}
	})
}
