//go:build soak

package etcdstore

import (
	"context"
	"errors"
	"fmt"
	"runtime"
	"strings"
	"testing"
	"time"

	"go.uber.org/goleak"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/store/etcdstore/etcdtest"
	"github.com/holdfast-go/holdfast/store/etcdstore/internal/rpc"
)

func TestTLSErrors(t *testing.T) {
	server := etcdtest.Start(t, etcdtest.Options{TLS: true})
	plain := "etcd://" + server.Addr()
	for url, text := range map[string]string{
		plain:               "tls=true",
		plain + "?tls=true": "tls_ca",
		plain + "?tls=true&tls_ca=" + server.CAFile():       "tls_cert",
		server.URL(t) + "&tls_server_name=127.0.0.2":        "tls_server_name",
		"etcd://" + etcdtest.Shared(t).Addr() + "?tls=true": "serves TLS",
	} {
		for range 20 { // The server's close races with the client's first write.
			wantError(t, errorOf(Open(t.Context(), url, nil)), driver.ErrUnavailable, text)
		}
	}
}

func TestAuthTokenExpires(t *testing.T) {
	t.Parallel()
	server := etcdtest.Start(t, etcdtest.Options{Password: "secret", Args: []string{"--auth-token-ttl=1"}})
	stores := []*Store{openStore(t, server.URL(t))}
	// clientv3 sends its expired token with the next login, which etcd 3.4.23 refuses.
	if !strings.HasPrefix(must(server.Client(t).Status(t.Context(), server.Addr()))(t).Version, "3.4.") {
		stores = append(stores, fixtureOn(t, server).s)
	}
	for _, s := range stores {
		s.poll = time.Hour
		for _, idle := range []time.Duration{0, 3 * time.Second} {
			h, r := acquire(t, s, request("a")), queued("a")
			time.Sleep(idle)
			check(t, renew(t.Context(), s, h))
			tries := 0
			done := background(func() error {
				for {
					tries++
					g, err := s.Try(t.Context(), r)
					b, busy := errors.AsType[*driver.Busy](err)
					if !busy {
						return errors.Join(err, errorOf(s.Release(t.Context(), g.Hold)))
					}
					_ = s.Wait(t.Context(), r, b)
				}
			})
			time.Sleep(1500 * time.Millisecond)
			release(t, s, h)
			check(t, testutil.Receive(t, "the waiter", done))
			wantEqual(t, "the waiter polled", tries > 3, false)
		}
	}
}

func TestTTLBelowServerMinimum(t *testing.T) {
	f := fixtureOn(t, etcdtest.Start(t, etcdtest.Options{Tick: 100 * time.Millisecond}))
	l := must(newClient(t, f.s).Mutex("a", &holdfast.MutexOptions{TTL: time.Second}).Lock(t.Context()))(t)
	time.Sleep(4 * time.Second)
	check(t, l.Unlock())
	wantEqual(t, "grants", f.count("LeaseGrant"), 1)
}

func TestManyHolds(t *testing.T) {
	for _, n := range []int{1000, 10_000} {
		server := etcdtest.Start(t, etcdtest.Options{})
		fill(t, server.Client(t), 10*n, strings.Repeat("x", 200))
		s, hs, errs := openStore(t, "etcd://"+server.Addr()), make([]driver.Hold, n), make([]error, n)
		start := time.Now()
		lap := func(what string) {
			t.Logf("%s %d: %v, %d goroutines", what, n, time.Since(start), runtime.NumGoroutine())
			start = time.Now()
		}
		rpc.InChunks(n, func(from, to int) {
			for i := from; i < to; i++ {
				g, err := s.Try(t.Context(), queued(fmt.Sprint(i)))
				hs[i], errs[i] = g.Hold, err
			}
		})
		check(t, errors.Join(errs...))
		lap("acquire")
		ctx, cancel := context.WithTimeout(t.Context(), 10*time.Second) // the default renewal interval
		check(t, renew(ctx, s, hs...))
		cancel()
		lap("renew")
		wantEqual(t, "listed", len(must(s.Inspect(t.Context(), ""))(t)), n)
		lap("list")
	}
}

func TestManyHoldsThroughFollower(t *testing.T) {
	e := etcdtest.StartEnsemble(t, etcdtest.Options{Tick: 100 * time.Millisecond})
	c := must(Open(t.Context(), startingAt(e, e.Follower()), nil))(t)
	leases, errs := make([]*holdfast.Lease, 10_000), make([]error, 10_000)
	each := func(f func(i int)) {
		rpc.InChunks(len(leases), func(from, to int) {
			for i := from; i < to; i++ {
				f(i)
			}
		})
		check(t, errors.Join(errs...))
	}
	each(func(i int) { leases[i], errs[i] = c.Mutex(fmt.Sprint(i), nil).Lock(t.Context()) })
	time.Sleep(30 * time.Second)
	each(func(i int) { errs[i] = leases[i].Unlock() })
	check(t, c.Close(t.Context()))
}

func TestCloseEndsGoroutines(t *testing.T) {
	url := etcdtest.Shared(t).URL(t)
	defer goleak.VerifyNone(t, goleak.IgnoreCurrent())
	s, r := openStore(t, url), queued("a")
	h := acquire(t, s, request("a"))
	check(t, renew(t.Context(), s, h))
	b := wantBusy(t, s, r)
	release(t, s, h)
	check(t, s.Wait(t.Context(), r, b))
	check(t, s.Close(t.Context()))
}
