//go:build soak && unix

package promises

import (
	"context"
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/admin"
	"github.com/holdfast-go/holdfast/internal/testutil/dnstest"
	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
	"github.com/holdfast-go/holdfast/test/harness/stores"
)

func TestSilentNameServerDelaysOnlyItsHost(t *testing.T) {
	eachRoute(t, stores.With(stores.Elected), func(r route) {
		r.via(dnstest.Silent(r) + ":1," + r.Servers[0].Addr()).open()
	})
}

func TestLongTimeoutIsHonored(t *testing.T) {
	eachRoute(t, stores.Without(stores.Embedded), func(r route) {
		r, addresses, _ := r.byName(2)
		addresses[1].refuse()
		addresses[0].do((*servertest.Link).Stall)
		r.with("timeout=15s").open() // MySQL gives each address two thirds of it.
	})
}

func TestLeaseSurvivesAFrozenServerBehindOneName(t *testing.T) {
	var group stores.Group
	defer group.Wait()
	for _, store := range stores.With(stores.Elected) {
		group.Run(t, store.Name, func(t *testing.T, started func()) {
			d := store.StartWith(t, stores.Options{Replicated: true})
			started()
			s := d.Servers
			host, _ := dnstest.Host(t, s[0].Addr(), s[1].Addr(), s[2].Addr())
			c := d.At(t, s[0]).Via(host).Client(t, nil)
			lease, err := c.Mutex("held", &holdfast.MutexOptions{TTL: 15 * time.Second}).Lock(t.Context())
			servertest.Check(t, err)
			defer lease.Unlock()
			s[0].Freeze()
			defer s[0].Thaw()
			time.Sleep(20 * time.Second)
			servertest.Check(t, lease.Check())
			servertest.Check(t, lockNewName(t, c))
		})
	}
}

func TestDoctorChecksEachAddressOfEtcd(t *testing.T) {
	r, addresses, _ := route{t, stores.Named("etcd").Start(t)}.byName(2)
	addresses[1].refuse()
	findings, err := r.open().Diagnose(t.Context())
	servertest.Check(t, err)
	if f, addr := findings[0], addresses[1][0].Addr(); f.Check != "member" || !strings.Contains(f.Node, addr) {
		t.Errorf("the first finding is %+v, want one about %s", f, addr)
	}
}

func TestStaleServerDecidesNothing(t *testing.T) {
	for _, s := range stores.All() {
		t.Run(s.Name, func(t *testing.T) { testStaleServer(t, s.Prepare(t, stores.StaleServer)) })
	}
}

// testStaleServer checks that a server which has missed writes answers no question about them.
// Each question has its own client, because a failure ends a connection.
func testStaleServer(t *testing.T, trial stores.Trial) {
	questions := map[string]func(context.Context, *holdfast.Client) error{
		"Latch.Wait": func(ctx context.Context, c *holdfast.Client) error { return c.Latch("latch", nil).Wait(ctx) },
		"Leader":     func(ctx context.Context, c *holdfast.Client) error { return errorOf(c.Election("e", nil).Leader(ctx)) },
		"Record":     func(ctx context.Context, c *holdfast.Client) error { return errorOf(admin.Of(c).Record(ctx, "e")) },
		"Holder":     func(ctx context.Context, c *holdfast.Client) error { return errorOf(c.Holder(ctx, "k")) },
		"TryLock":    func(ctx context.Context, c *holdfast.Client) error { return errorOf(c.Mutex("k", nil).TryLock(ctx)) },
	}
	writer, readers := trial.Client(t, &holdfast.Options{Timeout: time.Minute}), map[string]*holdfast.Client{}
	for name := range questions {
		readers[name] = trial.At(t, trial.Stale).Client(t, &holdfast.Options{Timeout: time.Minute})
	}
	trial.Inject()
	servertest.Check(t, errorOf(writer.Latch("latch", nil).Set(t.Context(), 1)))
	lease, err := writer.Mutex("k", nil).Lock(t.Context())
	servertest.Check(t, err)
	defer lease.Unlock()
	term, err := writer.Election("e", nil).Campaign(t.Context(), "v")
	servertest.Check(t, err)
	defer term.Unlock()
	for name, ask := range questions {
		ctx, cancel := context.WithTimeout(t.Context(), 500*time.Millisecond)
		err := ask(ctx, readers[name])
		cancel()
		if !errors.Is(err, context.DeadlineExceeded) && !errors.Is(err, holdfast.ErrUnavailable) && !errors.Is(err, holdfast.ErrRefused) {
			t.Errorf("%s returned %v, want a failure of the store", name, err)
		}
	}
}
