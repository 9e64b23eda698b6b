package postgresstore

import (
	"context"
	"errors"
	"fmt"
	"net"
	"runtime"
	"sync/atomic"
	"testing"
	"time"
	"weak"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"
	"github.com/jackc/pgx/v5/pgxpool"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/lockerr"
	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
	"github.com/holdfast-go/holdfast/store/postgresstore/pgtest"
)

// awaitTarget waits until the pool's clients know where it leads.
func (a *appPool) awaitTarget() {
	testutil.Eventually(a.tb, "the pool's target", func() bool {
		h, ok := homes.Load(weak.Make(a.Pool))
		return ok && h.(*home).latest.Load() != nil
	})
}

// introduce lets an earlier client learn where the pool leads.
func (a *appPool) introduce() *appPool {
	d := borrowPool(a.Pool)
	defer d.Close()
	a.awaitTarget()
	return a
}

// connectTo returns a hook that sends new connections to the URL that it gets from url.
func connectTo(url func() string) func(*pgxpool.Config) {
	return func(config *pgxpool.Config) {
		config.BeforeConnect = func(_ context.Context, c *pgx.ConnConfig) error {
			to, err := pgx.ParseConfig(url())
			if err == nil {
				*c = *to
			}
			return err
		}
	}
}

func fixed(url string) func() string { return func() string { return url } }

func dialing(addr string) func(*pgxpool.Config) {
	return func(config *pgxpool.Config) {
		config.BeforeConnect = func(_ context.Context, c *pgx.ConnConfig) error {
			c.DialFunc = dialerOf(addr)
			return nil
		}
	}
}

// dialerOf is not inlined, so that all its results have the same code.
//
//go:noinline
func dialerOf(addr string) pgconn.DialFunc {
	return func(context.Context, string, string) (net.Conn, error) { return net.Dial("tcp", addr) }
}

func inSchema(name string) func(*pgxpool.Config) {
	return func(config *pgxpool.Config) {
		config.AfterConnect = func(ctx context.Context, c *pgx.Conn) error {
			_, err := c.Exec(ctx, "SET search_path = "+name)
			return err
		}
	}
}

func withoutHooks(c *pgxpool.Config) { c.BeforeConnect, c.AfterConnect = nil, nil }

// reconfigured returns a pool of one connection, whose Config has since been changed for another.
func (p place) reconfigured(first, next func(*pgxpool.Config)) *appPool {
	var config *pgxpool.Config
	pool := p.appPool(1, first, func(c *pgxpool.Config) { config = c })
	next(config)
	return pool
}

// wantNoGrant gives a request for a held lock the time to use a spare connection.
func (s store) wantNoGrant(name string) {
	s.tb.Helper()
	ctx, cancel := context.WithTimeout(lockerr.WithDue(s.tb.Context(), time.Now()), 500*time.Millisecond)
	defer cancel()
	_, err := s.Try(ctx, request(name))
	_, busy := errors.AsType[*driver.Busy](err)
	if !busy && !errors.Is(err, context.DeadlineExceeded) {
		s.tb.Errorf("the request for a held lock returned %v", err)
	}
}

func TestSparePoolOfAReusedConfigGrantsNoHeldLock(t *testing.T) {
	t.Parallel()
	url, other := tenants(t).admin, pgtest.Shared(t).DatabaseURL(t)
	pgtest.Exec(t, other, "CREATE SCHEMA a")
	elsewhere := connectTo(fixed(other + "&search_path=a"))
	for name, tt := range map[string]struct{ first, next func(*pgxpool.Config) }{
		"database":     {elsewhere, connectTo(fixed(url + "&search_path=a"))},
		"schema":       {inSchema("a"), inSchema("b")},
		"added hook":   {withoutHooks, elsewhere},
		"removed hook": {elsewhere, withoutHooks},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			p := place{TB: t, admin: url, base: url + "&search_path=a"}
			used, unused := p.reconfigured(tt.first, tt.next), p.reconfigured(tt.first, tt.next)
			p.adopt(NewStore(used.Pool, nil)).acquire(name)
			for _, pool := range []*appPool{used, unused} {
				pool.exhaust()
				p.adopt(NewStore(pool.Pool, nil)).wantNoGrant(name)
			}
		})
	}
}

func TestSparePoolFollowsOnlyItsPoolToAnotherServer(t *testing.T) {
	t.Parallel()
	old := pgtest.Start(t, pgtest.Options{})
	base := newPlace(t, old)
	base.open().acquire("creates the tables")
	promoted := old.StartReplica(t)
	promoted.CatchUp(t)
	promoted.Promote(t)
	onPromoted := base.via(promoted.Addr())
	onPromoted.admin = onPromoted.base
	onPromoted.endPause()
	// The store's earlier lock may get a stand-in, so the test needs another name.
	wantPromoted := func(p place, s store, name string) {
		check(p, s.trySoon(name+" next"))
		p.via(promoted.Addr()).open().busy(name + " next")
	}
	oldURL, newURL := base.base, base.via(promoted.Addr()).base
	run := func(name string, f func(p place, name string)) {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			p := base
			p.TB = t
			f(p, name)
		})
	}

	for name, hooks := range map[string][2]func(*pgxpool.Config){
		"reused Config with an address":     {connectTo(fixed(oldURL)), connectTo(fixed(newURL))},
		"reused Config with a dialer":       {dialing(old.Addr()), dialing(promoted.Addr())},
		"reused Config without the address": {connectTo(fixed(newURL)), withoutHooks},
		"reused Config without the dialer":  {dialing(promoted.Addr()), withoutHooks},
	} {
		run(name, func(p place, name string) {
			pool := p.reconfigured(hooks[0], hooks[1])
			s := p.borrow(pool)
			s.acquire(name)
			pool.Reset()
			pool.exhaust()
			s.wantNoGrant(name)
		})
	}
	run("reused Config of a pool that is full from the start", func(p place, name string) {
		p.via(promoted.Addr()).open().acquire(name)
		pool := p.reconfigured(connectTo(fixed(newURL)), withoutHooks)
		pool.exhaust()
		p.borrow(pool).wantNoGrant(name)
	})
	run("reused Config with dialers of the same code", func(p place, name string) {
		pool := p.reconfigured(func(c *pgxpool.Config) {
			c.ConnConfig.DialFunc = dialerOf(old.Addr())
			dialing(promoted.Addr())(c)
		}, withoutHooks)
		s := p.borrow(pool)
		s.acquire(name)
		pool.exhaust()
		s.wantNoGrant(name)
	})
	run("failover with a hook that parses the URL", func(p place, name string) {
		link := servertest.NewLink(p, old.Addr())
		pool := p.appPool(1, connectTo(fixed(p.via(link.Addr()).base)))
		s := p.borrow(pool)
		s.acquire(name)
		pool.exhaust()
		link.Redirect(promoted.Addr())
		wantPromoted(p, s, name)
	})
	run("failover behind the dialer of the Config", func(p place, name string) {
		var addr atomic.Value
		addr.Store(old.Addr())
		pool := p.appPool(1, func(c *pgxpool.Config) {
			c.ConnConfig.DialFunc = func(context.Context, string, string) (net.Conn, error) { return net.Dial("tcp", addr.Load().(string)) }
		})
		s := p.borrow(pool)
		s.acquire(name)
		pool.exhaust()
		addr.Store(promoted.Addr())
		wantPromoted(p, s, name)
	})
	run("failover behind one address", func(p place, name string) {
		link := servertest.NewLink(p, old.Addr())
		pool := p.via(link.Addr()).appPool(1)
		s := p.borrow(pool)
		s.acquire(name)
		c, err := pool.Acquire(p.Context())
		check(p, err)
		defer c.Release()
		link.Redirect(promoted.Addr())
		link.Forget() // The application keeps its connection, and does not notice.
		defer link.HangUp()
		wantPromoted(p, s, name)
	})
	run("failover by a hook", func(p place, name string) {
		var url atomic.Value
		url.Store(oldURL)
		pool := p.appPool(1, connectTo(func() string { return url.Load().(string) }))
		s, release := p.borrow(pool), pool.exhaust()
		check(p, s.trySoon("before"))
		url.Store(newURL)
		pool.Reset()
		release()
		d := borrowPool(pool.Pool)
		defer d.Close()
		testutil.Eventually(p, "a request on the new server", func() bool {
			_, err := d.query(p.Context(), load("status"))
			own := d.borrower.home.latest.Load()
			return err == nil && own != nil && fmt.Sprint(own.config.Port) == servertest.Port(promoted.Addr())
		})
		pool.exhaust()
		wantPromoted(p, s, name)
	})
}

func TestOnlyTheSameAddressLeadsToTheSuccessorOfAServer(t *testing.T) {
	base, err := pgx.ParseConfig("postgres://app@a,b/shop?sslmode=require")
	check(t, err)
	for name, tt := range map[string]struct {
		hook func(*pgx.ConnConfig)
		same bool
	}{
		"password":         {func(c *pgx.ConnConfig) { c.Password = "token" }, true},
		"application name": {func(c *pgx.ConnConfig) { c.RuntimeParams["application_name"] = "worker 2" }, true},
		"order of hosts": {func(c *pgx.ConnConfig) {
			next := c.Fallbacks[0]
			c.Host, c.TLSConfig, next.Host, next.TLSConfig = next.Host, next.TLSConfig, c.Host, c.TLSConfig
		}, true},
		"host":        {func(c *pgx.ConnConfig) { c.Host = "c" }, false},
		"second host": {func(c *pgx.ConnConfig) { c.Fallbacks[0].Host = "c" }, false},
		"port":        {func(c *pgx.ConnConfig) { c.Port++ }, false},
		"TLS name":    {func(c *pgx.ConnConfig) { c.TLSConfig.ServerName = "c" }, false},
		"database":    {func(c *pgx.ConnConfig) { c.Database = "alias" }, false},
		"user":        {func(c *pgx.ConnConfig) { c.User = "app.tenant" }, false},
		"options":     {func(c *pgx.ConnConfig) { c.RuntimeParams["options"] = "endpoint=c" }, false},
		"resolver": {func(c *pgx.ConnConfig) {
			c.LookupFunc = func(context.Context, string) ([]string, error) { return nil, nil }
		}, false},
	} {
		hooked := base.Copy()
		tt.hook(hooked)
		plain, other := &target{server: "1", config: base}, &target{server: "2", config: hooked}
		for _, pair := range [][2]*target{{plain, other}, {other, plain}} {
			if got := sameDatabase(pair[0], pair[1], base); got != tt.same {
				t.Errorf("after a change of the %s, sameDatabase returned %v", name, got)
			}
		}
	}
}

// tenants returns a place whose database has a lock table in each of the schemas a and b.
func tenants(t *testing.T) place {
	url := pgtest.Shared(t).DatabaseURL(t)
	for _, schema := range []string{"a", "b"} {
		p := place{TB: t, admin: url, base: url, role: schema}
		p.exec("CREATE SCHEMA " + schema)
		p.open().acquire("creates the tables")
	}
	return place{TB: t, admin: url, base: url + "&search_path=a", role: "a"}
}

func TestOnlyTheApplicationsConnectionChoosesAmongTables(t *testing.T) {
	t.Parallel()
	p := tenants(t)
	pool := p.reconfigured(withoutHooks, inSchema("b"))
	s := p.adopt(NewStore(pool.Pool, nil))
	pool.awaitTarget()
	release := pool.exhaust()
	ctx, cancel := context.WithTimeout(soon(t), 500*time.Millisecond)
	defer cancel()
	_, err := s.Try(ctx, request("guessed"))
	wantError(t, err, driver.ErrUnavailable, "all connections of the pool (1) are in use")
	check(t, p.borrow(pool).trySoon("with a schema"))

	release()
	check(t, s.trySoon("chosen"))
	pool.exhaust()
	check(t, s.trySoon("known"))
}

func TestSchemaThatIsCreatedAfterTheFirstLoanIsServed(t *testing.T) {
	t.Parallel()
	p := tenants(t)
	p.base = p.admin + "&search_path=late,a"
	pool := p.appPool(1, withoutHooks)
	s := p.adopt(NewStore(pool.Pool, nil))
	pool.awaitTarget()
	p.exec("CREATE SCHEMA late")
	pool.exhaust()
	check(t, s.trySoon("a"))
}

func TestSearchPathThatChangesAfterTheFirstLoanIsServed(t *testing.T) {
	t.Parallel()
	p, _ := withSchema(t)
	pool := p.appPool(1, withoutHooks)
	first := p.adopt(NewStore(pool.Pool, nil))
	pool.awaitTarget()
	p.exec("ALTER DATABASE " + p.exec("SELECT current_database()") + " SET search_path = tenant")
	pool.exhaust()
	check(t, first.trySoon("creates the table"))
	check(t, p.adopt(NewStore(pool.Pool, nil)).trySoon("finds it"))
	p.wantLocksIn("tenant")
}

func TestSpareConnectionDoesNotTurnDownTheOnlyTable(t *testing.T) {
	t.Parallel()
	p, hook := withSchema(t)
	pool := p.reconfigured(hook, withoutHooks)
	p.adopt(NewStore(pool.Pool, nil)).acquire("a")
	pool.exhaust()
	p.adopt(NewStore(pool.Pool, nil)).wantNoGrant("a")
}

func TestLoanIsRepeatedIfTheFirstHasFailed(t *testing.T) {
	t.Parallel()
	var up atomic.Bool
	pool := shared(t).appPool(1, func(c *pgxpool.Config) {
		c.AfterConnect = func(context.Context, *pgx.Conn) error {
			if !up.Swap(true) {
				return errors.New("not yet")
			}
			return nil
		}
	})
	d := borrowPool(pool.Pool) // A store's cleanup would borrow a connection too.
	defer d.Close()
	testutil.Receive(t, "the end of the first loan", d.borrower.firstLoan)
	release := pool.exhaust()
	ctx, cancel := context.WithTimeout(soon(t), 2*maxWait)
	defer cancel()
	_, err := d.query(ctx, load("status"))
	wantError(t, err, driver.ErrUnavailable, "all connections of the pool (1) are in use")
	release()
	pool.awaitTarget()
}

func TestPoolThatIsFilledAfterNewServesItsFirstRequest(t *testing.T) {
	t.Parallel()
	beforeAcquire := func(c *pgxpool.Config) {
		//lint:ignore SA1019 Applications still set it.
		c.BeforeAcquire = func(context.Context, *pgx.Conn) bool { return true }
	}
	for _, hooks := range []func(*pgxpool.Config){withoutHooks, inSchema("a"), beforeAcquire} {
		p := shared(t)
		pool := p.appPool(1, hooks)
		s := p.borrow(pool)
		pool.exhaust()
		check(t, s.trySoon("a"))
	}
}

func TestPoolThatIsFullFromTheStartMakesRequestsWait(t *testing.T) {
	t.Parallel()
	p := shared(t)
	pool := p.appPool(1)
	release, s := pool.exhaust(), p.borrow(pool)
	ctx, cancel := context.WithTimeout(soon(t), 2*maxWait)
	defer cancel()
	_, err := s.Try(ctx, request("a"))
	wantError(t, err, driver.ErrUnavailable, "all connections of the pool (1) are in use")
	if n := pool.attempts.Load(); n != 1 {
		t.Errorf("the pool and its copy have opened %d connections", n)
	}
	granted := async(func() error { return s.trySoon("b") })
	release()
	check(t, testutil.Receive(t, "the grant", granted))
}

func TestTargetIsLearnedWithoutARequestAndOutlastsItsClient(t *testing.T) {
	t.Parallel()
	p := shared(t)
	pool := p.reconfigured(inSchema("a"), inSchema("a"))
	release, first := pool.exhaust(), p.borrow(pool)
	release()
	pool.awaitTarget()
	check(t, first.Close(t.Context()))
	pool.exhaust()
	check(t, p.borrow(pool).trySoon("a"))
}

func TestKnownTableIsServedOnAnySearchPath(t *testing.T) {
	t.Parallel()
	p := shared(t)
	pool := p.reconfigured(inSchema("a"), inSchema("b"))
	s := p.borrow(pool)
	pool.awaitTarget()
	pool.exhaust()
	check(t, s.trySoon("a"))
}

func TestHomeEndsWithItsPool(t *testing.T) {
	t.Parallel()
	config, err := pgxpool.ParseConfig(shared(t).base)
	check(t, err)
	inSchema("a")(config)
	pool, err := pgxpool.NewWithConfig(t.Context(), config)
	check(t, err)
	key := weak.Make(pool)
	borrowPool(pool).Close()
	pool.Close()
	testutil.Eventually(t, "the end of the home", func() bool {
		runtime.GC()
		_, ok := homes.Load(key)
		return !ok
	})
}

func TestListenerOfAReusedConfigReachesThePoolsDatabase(t *testing.T) {
	t.Parallel()
	p := shared(t)
	d := borrowPool(p.reconfigured(withoutHooks, connectTo(fixed(pgtest.Shared(t).DatabaseURL(t)))).Pool)
	defer d.Close()
	_, err := d.query(t.Context(), load("status"))
	check(t, err)
	config, err := d.listenConfig(t.Context())
	check(t, err)
	if want := p.exec("SELECT current_database()"); config.Database != want {
		t.Errorf("the listener connects to %q, want %q", config.Database, want)
	}
}
