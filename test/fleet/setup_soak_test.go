//go:build soak

package fleet

import (
	"context"
	"errors"
	"net/url"
	"os"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/jackc/pgx/v5/pgxpool"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
	"github.com/holdfast-go/holdfast/store/mysqlstore"
	"github.com/holdfast-go/holdfast/store/mysqlstore/mysqltest"
	"github.com/holdfast-go/holdfast/store/postgresstore"
	"github.com/holdfast-go/holdfast/store/postgresstore/pgtest"
)

// A setup is a server and a way to reach it.
type setup struct {
	name  string // starts with that of the store
	start func(*testing.T) (url string)
	open  func(t *testing.T, url string) (*holdfast.Client, error)
}

var room = mysqltest.Options{Settings: []string{"max_connections=500"}}

func startPostgres(t *testing.T) string { return pgtest.Start(t, pgtest.Options{}).DatabaseURL(t) }
func startMySQL(t *testing.T) string    { return mysqltest.Start(t, room).URL(t) }

func openURL(t *testing.T, url string) (*holdfast.Client, error) {
	return holdfast.Open(t.Context(), url, nil)
}

var (
	direct   = []setup{{"postgres", startPostgres, openURL}, {"mysql", startMySQL, openURL}}
	variants = []setup{
		{"postgres/pgbouncer", func(t *testing.T) string {
			return pgtest.Start(t, pgtest.Options{}).StartBouncer(t, "pool_mode=transaction", "max_client_conn=500").URL(t)
		}, openURL},
		{"postgres/pool", startPostgres, func(t *testing.T, url string) (*holdfast.Client, error) {
			pool, err := pgxpool.New(context.Background(), url)
			servertest.Check(t, err)
			t.Cleanup(pool.Close)
			return postgresstore.New(pool, nil)
		}},
		{"mysql/galera", func(t *testing.T) string {
			first, _ := mysqltest.StartGaleraPair(t) // A lone node often stalls all current reads for a second.
			first.Exec(t, "SET GLOBAL max_connections = 500")
			return first.URL(t)
		}, openURL},
		{"mysql/pool", startMySQL, func(t *testing.T, url string) (*holdfast.Client, error) {
			return mysqlstore.New(mysqltest.Open(t, url), nil)
		}},
	}
)

// A site is a setup that has been started.
type site struct {
	setup
	url string
}

func eachSetup(t *testing.T, setups []setup, test func(*testing.T, site)) {
	for _, s := range setups {
		store, _, _ := strings.Cut(s.name, "/")
		if selected := os.Getenv("STORE"); selected == "" || strings.Contains(selected, store) {
			t.Run(s.name, func(t *testing.T) { test(t, site{s, s.start(t)}) })
		}
	}
}

type lockFunc func(context.Context, *holdfast.Client) (*holdfast.Lease, error)

func mutex(name string, o holdfast.MutexOptions) lockFunc {
	return func(ctx context.Context, c *holdfast.Client) (*holdfast.Lease, error) {
		return c.Mutex(name, &o).Lock(ctx)
	}
}

// A worker is a client that takes turns at a lock.
type worker struct {
	link   *servertest.Link
	grants atomic.Int64
	failed atomic.Bool
}

// A crowd has the workers of one exclusive lock.
type crowd struct {
	workers []*worker
	inside  chan func(holder *worker) // the next holder calls it

	grants, token, holders atomic.Int64
}

// gather starts n workers, each with a round trip of 2 ms. They end with the test.
func (s site) gather(t *testing.T, n int, turn time.Duration, lock lockFunc) *crowd {
	u, err := url.Parse(s.url)
	servertest.Check(t, err)
	c := &crowd{inside: make(chan func(*worker))}
	var running sync.WaitGroup
	for range n {
		w := &worker{link: servertest.NewLink(t, u.Host)}
		w.link.Delay(time.Millisecond)
		client, err := s.open(t, w.link.URL(s.url))
		servertest.Check(t, err)
		t.Cleanup(func() {
			w.link.Resume()
			running.Wait()
			client.Close(context.Background())
		})
		c.workers = append(c.workers, w)
		running.Go(func() {
			for ctx := t.Context(); ctx.Err() == nil && !w.failed.Load(); {
				lease, err := lock(ctx, client)
				if err == nil {
					err = c.hold(w, lease, turn)
				}
				exempt := ctx.Err() != nil || w.failed.Load() || errors.Is(err, holdfast.ErrHeld)
				if err != nil && !exempt {
					t.Error(err)
					return
				}
			}
		})
	}
	return c
}

func (c *crowd) hold(w *worker, lease *holdfast.Lease, turn time.Duration) (err error) {
	if c.holders.Add(1) > 1 || c.token.Swap(lease.Token()) >= lease.Token() {
		err = errors.New("the lock has a second holder, or its token has not grown")
	}
	c.grants.Add(1)
	w.grants.Add(1)
	select {
	case f := <-c.inside:
		f(w)
	default:
	}
	time.Sleep(turn)
	c.holders.Add(-1)
	return errors.Join(err, lease.Unlock())
}

// freeze makes n waiters fall silent, as if they had been paused or killed.
func (c *crowd) freeze(n int) {
	done := make(chan struct{})
	c.inside <- func(holder *worker) {
		defer close(done)
		for i := range n {
			w := c.workers[2*i]
			if w == holder {
				w = c.workers[2*i+1]
			}
			w.failed.Store(true)
			w.link.Stall()
		}
		time.Sleep(100 * time.Millisecond) // A request that is on its way must not get the lock.
	}
	<-done
}

// count returns the grants during d.
func (c *crowd) count(d time.Duration) int64 {
	before := c.grants.Load()
	time.Sleep(d)
	return c.grants.Load() - before
}

// awaitRound fails the test unless each live worker gets the lock within limit.
func (c *crowd) awaitRound(t *testing.T, limit time.Duration) {
	t.Helper()
	for _, w := range c.workers {
		w.grants.Store(0)
	}
	began := time.Now()
	for i, w := range c.workers {
		for w.grants.Load() == 0 && !w.failed.Load() {
			if time.Since(began) > limit {
				t.Errorf("worker %d has had no turn in %v", i, limit)
				return
			}
			time.Sleep(10 * time.Millisecond)
		}
	}
	t.Logf("a round took %v", time.Since(began).Round(time.Millisecond))
}
