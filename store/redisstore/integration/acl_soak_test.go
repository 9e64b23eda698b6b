//go:build soak

package integration

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"maps"
	mathrand "math/rand/v2"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
	"github.com/holdfast-go/holdfast/store/redisstore"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/testhook"
)

// TestACLSufficient checks that nothing is denied to a user with the permissions that
// docs/stores/redis.md lists. TestConformanceConfigurations also uses them.
func TestACLSufficient(t *testing.T) {
	s := redistest.Start(t, redistest.Spec{Args: []string{"--acllog-max-len", "100000"}})
	tests := map[string]func(*testing.T){}
	for _, p := range []aclProfile{hashProfile, stringProfile, redissonProfile} {
		tests[p.name] = func(t *testing.T) {
			r := newACLRun(t, s, p, p.permissions(t))
			r.exercise()
			if failures, refused := slices.Sorted(maps.Keys(r.failures)), denials(s, r.user); len(failures)+len(refused) > 0 {
				t.Errorf("with all documented permissions: failures %q, denied %v; want none", failures, refused)
			}
		}
	}
	concurrently(t, tests)
}

// TestACLMinimal removes one documented permission at a time. The server must log a
// denial for it, and exactly the failures in failuresWithout must occur. The permissions
// that locking does not need must be those that docs/stores/redis.md lists as optional.
func TestACLMinimal(t *testing.T) {
	s := redistest.Start(t, redistest.Spec{Args: []string{"--acllog-max-len", "100000"}})
	tests := map[string]func(*testing.T){}
	optionals := map[string]bool{}
	for p, table := range failuresWithout {
		perms := p.permissions(t)
		for _, perm := range perms {
			failures, ok := table[perm]
			switch {
			case !ok && p == redissonProfile: // covered by hashProfile
				continue
			case !ok:
				t.Errorf("%s: docs/stores/redis.md grants %s, which is missing from failuresWithout", p.name, perm)
			case !slices.ContainsFunc(failures, isFatal):
				optionals[perm] = true
			}
			rest := slices.DeleteFunc(slices.Clone(perms), func(r string) bool { return r == perm })
			tests[p.name+" without "+perm] = func(t *testing.T) { testWithoutPermission(t, newACLRun(t, s, p, rest), perm, failures) }
		}
	}
	for _, perm := range optionalPermissions(t) {
		if !optionals[perm] {
			t.Errorf("docs/stores/redis.md lists %s as optional, but it is required", perm)
		}
		delete(optionals, perm)
	}
	for perm := range optionals {
		t.Errorf("docs/stores/redis.md does not list %s as optional", perm)
	}
	concurrently(t, tests)
}

func testWithoutPermission(t *testing.T, r *aclRun, perm string, failures []string) {
	refused := perm[1:]
	switch perm[0] {
	case '~':
		refused = "key"
	case '&':
		refused = "channel"
	}
	r.wantDenied = refused
	r.exercise()
	want := map[string]bool{}
	for _, w := range failures {
		want[w] = w != noFailure
	}
	delete(want, noFailure)
	if !maps.Equal(r.failures, want) {
		t.Errorf("failures = %q, want %q", slices.Sorted(maps.Keys(r.failures)), slices.Sorted(maps.Keys(want)))
	}
	if got := denials(r.server, r.user); !got[refused] {
		t.Errorf("the server denied %v, want %q; the permission may be unused", got, refused)
	}
}

// denials returns a user's denials from the ACL log: command names, "key" and "channel".
func denials(s *redistest.Server, user string) map[string]bool {
	refused := map[string]bool{}
	for _, line := range s.Do("ACL", "LOG", 100_000).([]any) {
		entry := map[any]any{}
		for pair := range slices.Chunk(line.([]any), 2) {
			entry[pair[0]] = pair[1]
		}
		switch {
		case entry["username"] != user:
		case entry["reason"] == "command":
			refused[entry["object"].(string)] = true
		default:
			refused[entry["reason"].(string)] = true
		}
	}
	return refused
}

// An aclRun exercises every store operation with two clients of one ACL user.
type aclRun struct {
	*testing.T
	server     *redistest.Server
	user       string
	prefix     string
	layout     redisstore.Layout
	a, b       *redisstore.Store
	id         string // client ID of a
	otherID    string // client ID of b, which holds no lock at Close
	wantDenied string // the expected denial; the run waits for those that come late
	pubsubDown atomic.Bool
	failures   map[string]bool
}

func newACLRun(t *testing.T, s *redistest.Server, p aclProfile, perms []string) *aclRun {
	t.Helper()
	r := &aclRun{T: t, server: s, prefix: "app:" + rand.Text() + ":", failures: map[string]bool{}}
	user, address := newUser(t, s, perms)
	rdb, o, err := testhook.Connect(withoutPause(address + "?timeout=20s&prefix=" + r.prefix + "&" + p.parameters))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = rdb.Close() })
	r.user, r.layout, r.id, r.otherID = user, o.Layout, newClientID(), newClientID()
	for store, id := range map[**redisstore.Store]string{&r.a: r.id, &r.b: r.otherID} {
		if *store, err = redisstore.NewStore(rdb, o); err != nil {
			t.Fatal(err)
		}
		(*store).Attach(driver.ClientInfo{ID: id, Host: "host"}, func(event driver.Event) {
			if event.Kind == driver.SubscriptionDown {
				r.pubsubDown.Store(true)
			}
		})
	}
	return r
}

func newClientID() string {
	var b [16]byte
	_, _ = rand.Read(b[:]) // never fails
	return fmt.Sprintf("%x-%x-%x-%x-%x", b[:4], b[4:6], b[6:8], b[8:10], b[10:])
}

// request returns an acquire request whose TTL outlasts the test.
func (r *aclRun) request(name string) driver.Request {
	return driver.Request{
		Name: name, Kind: driver.Mutex, Owner: fmt.Sprintf("%s:%d", r.id, 1<<62|mathrand.Int64()>>1),
		TTL: time.Minute, NotAfter: time.Now().Add(time.Minute),
	}
}

// check records a failure of op and reports whether err is nil. Any error other than a
// permanent ErrRefused fails the test.
func (r *aclRun) check(op string, err error) bool {
	r.Helper()
	if err == nil {
		return true
	}
	if !errors.Is(err, driver.ErrRefused) || errors.Is(err, driver.ErrTemporary) {
		r.Errorf("%s: %v", op, err)
	}
	r.failures[op] = true
	return false
}

func (r *aclRun) exercise() {
	r.Helper()
	ctx, cancel := context.WithTimeout(r.Context(), 2*time.Minute)
	defer cancel()
	if r.check(failOpen, r.a.Ping(ctx)) {
		for _, name := range []string{rand.Text(), "{" + rand.Text() + "}"} {
			if r.exerciseHold(ctx, name) {
				r.exerciseEndings(ctx, name)
				r.exerciseForeignKeys(ctx, name)
				// Only denials matter here. The conformance suite checks the results.
				_, _ = r.a.UpdateLatch(ctx, driver.LatchUpdate{Name: name + "latch", Op: driver.SetLatch, ID: 1, Count: 1})
			}
			if ttl := r.server.Do("PTTL", r.prefix+name).(int64); ttl == -1 {
				r.Errorf("%q is left without a TTL", name)
			}
		}
	}
	for _, s := range []*redisstore.Store{r.a, r.b} {
		if err := s.Close(ctx); err != nil {
			r.Errorf("Close: %v", err)
		}
	}
	r.failures[failDeregister] = r.server.Do("EXISTS", r.prefix+"{hf:clients}:"+r.otherID).(int64) == 1
	r.failures[failSubscribe] = r.pubsubDown.Load()
	maps.DeleteFunc(r.failures, func(_ string, failed bool) bool { return !failed })
}

// exerciseHold acquires, renews, waits for, inspects and releases a lock. It reports
// whether the acquire succeeded.
func (r *aclRun) exerciseHold(ctx context.Context, name string) bool {
	g, err := r.a.Try(ctx, r.request(name))
	if !r.check(failLock, err) {
		return false
	}
	r.a.Renew(ctx, []driver.Hold{g.Hold}, func(_ int, _ driver.Validity, err error) { r.check(failRenew, err) })
	_, err = r.b.Try(ctx, r.request(name))
	if b, ok := errors.AsType[*driver.Busy](err); !ok {
		r.check(failBusy, err)
	} else {
		r.exerciseWait(ctx, b, name)
	}
	_, err = r.a.Release(ctx, g.Hold)
	r.check(failRelease, err)
	return true
}

// exerciseWait starts a waiter and inspects the lock once the subscription has succeeded
// or failed.
func (r *aclRun) exerciseWait(ctx context.Context, b *driver.Busy, name string) {
	ctx, cancel := context.WithCancel(ctx)
	done := make(chan struct{})
	go func() {
		defer close(done)
		for r.b.Wait(ctx, r.request(name), b) == nil {
		}
	}()
	subscribed := func() bool {
		n, _ := r.server.Do("PUBSUB", "NUMSUB", r.channel(name)).([]any)[1].(int64)
		return n > 0 || r.pubsubDown.Load()
	}
	testutil.Eventually(r, "the subscription succeeds or fails", subscribed)
	listed := func() bool { // a subscribes to revocations when it registers the hold
		text, _ := r.server.Do("GET", r.prefix+"{hf:clients}:"+r.id).(string)
		return strings.Contains(text, `"name":"`+name)
	}
	testutil.Eventually(r, "the hold is in the client registry", listed)
	if r.wantDenied == "ping" { // sent after ten idle seconds
		testutil.Eventually(r, "PING is denied", func() bool { return r.pubsubDown.Load() })
	}
	r.exerciseInspect(ctx, name)
	cancel()
	<-done
	if r.wantDenied == "unsubscribe" { // sent after the subscription has been unused for a while
		testutil.Eventually(r, "UNSUBSCRIBE is denied", func() bool { return denials(r.server, r.user)[r.wantDenied] })
	}
}

func (r *aclRun) channel(name string) string {
	switch tag := strings.HasPrefix(name, "{"); {
	case r.layout == redisstore.HashLayout && tag:
		return "redisson_lock__channel:" + r.prefix + name
	case r.layout == redisstore.HashLayout:
		return "redisson_lock__channel:{" + r.prefix + name + "}"
	case tag:
		return r.prefix + name + ":hf:free"
	}
	return r.prefix + "{" + r.prefix + name + "}:hf:free"
}

func (r *aclRun) exerciseInspect(ctx context.Context, name string) {
	hs, err := r.a.Inspect(ctx, name)
	if r.check(failInspect, err) && r.layout == redisstore.HashLayout {
		r.failures[failWaiterCount] = r.failures[failWaiterCount] || hs[0].Waiters < 0
	}
	hs, err = r.b.Inspect(ctx, "")
	if r.check(failList, err) {
		shown := slices.ContainsFunc(hs, func(h driver.Holding) bool { return h.Name == name })
		r.failures[failList] = r.failures[failList] || !shown
	}
}

// exerciseEndings ends holds by a release with a minimum hold and by both kinds of
// revocation.
func (r *aclRun) exerciseEndings(ctx context.Context, name string) {
	g, err := r.a.Try(ctx, r.request(name+"atleast"))
	r.check(failLock, err)
	g.Hold.Rest = time.Minute
	_, err = r.a.Release(ctx, g.Hold)
	r.check(failMinimumHold, err)
	for _, now := range []bool{false, true} {
		g, err := r.a.Try(ctx, r.request(fmt.Sprint(name, now)))
		r.check(failLock, err)
		r.check(failBreak, r.b.Break(ctx, g.Hold.Name, g.Hold.Owner, g.Hold.Token, now))
	}
}

// exerciseForeignKeys tries to acquire names whose keys hold a list or a read-write
// lock.
func (r *aclRun) exerciseForeignKeys(ctx context.Context, name string) {
	r.server.Do("RPUSH", r.prefix+name+"list", "x")
	if _, err := r.a.Try(ctx, r.request(name+"list")); !errors.Is(err, driver.ErrKind) {
		r.check(failForeign, err)
	}
	if r.layout == redisstore.HashLayout {
		r.server.Do("HSET", r.prefix+name+"rw", "mode", "read", newClientID()+":1", 1)
		r.server.Do("PEXPIRE", r.prefix+name+"rw", 60_000)
		if _, err := r.a.Try(ctx, r.request(name+"rw")); !errors.As(err, new(*driver.Busy)) {
			r.check(failReadWrite, err)
		}
	}
}

// TestACLDeniedRegistryWrite checks that a client does not keep retrying a registry
// write that was denied.
func TestACLDeniedRegistryWrite(t *testing.T) {
	t.Parallel()
	e, m := newMonitoredEnv(t, redisstore.HashLayout)
	perms := slices.DeleteFunc(hashProfile.permissions(t), func(r string) bool { return r == "+zadd" })
	user, address := newUser(t, e.Server, perms)
	locks, err := redisstore.Open(t.Context(), address+"?prefix=app:", longTimeout)
	if err != nil {
		t.Fatal(err)
	}
	defer locks.Close(context.WithoutCancel(t.Context()))
	lease := e.lock(locks, "name", nil)
	records := 0
	testutil.Eventually(e, "the client tries to register the hold", func() bool {
		for _, name := range sentCommands(m) {
			if name == "record" {
				records++
			}
		}
		return records >= 2
	})
	if !denials(e.Server, user)["zadd"] {
		t.Error("the registry write was not denied")
	}
	start := time.Now()
	time.Sleep(3500 * time.Millisecond)
	e.unlock(lease)
	time.Sleep(3500 * time.Millisecond)
	got := countByName(sentCommands(m))["record"]
	took := time.Since(start)
	if limit := 2 + int(took/(10*time.Second)); got > limit { // periodic refreshes, and one write after the release
		t.Errorf("%d more registry writes in %v, want at most %d", got, took, limit)
	}
}

// clusterDenials returns a user's denials from all nodes.
func clusterDenials(c *redistest.Cluster, user string) map[string]bool {
	denied := map[string]bool{}
	for _, s := range c.Nodes {
		maps.Copy(denied, denials(s, user))
	}
	return denied
}

// TestClusterACLMinimal checks that each documented cluster permission is used, and that
// together they suffice during a slot migration.
func TestClusterACLMinimal(t *testing.T) {
	c := redistest.SharedCluster(t)
	tests := map[string]func(*testing.T){"all": func(t *testing.T) { testClusterWithoutPermission(t, c, "") }}
	for _, perm := range clusterPermissions(t) {
		tests["without "+perm] = func(t *testing.T) { testClusterWithoutPermission(t, c, perm) }
	}
	concurrently(t, tests)
}

func testClusterWithoutPermission(t *testing.T, shared *redistest.Cluster, perm string) {
	e := newEnv(t, shared.Nodes[0], redisstore.HashLayout)
	e.clustered, e.prefix = true, "{app:"+e.prefix+"}:"
	ce := &clusterEnv{e, redistest.SharedCluster(t)}
	perms := slices.Concat(hashProfile.permissions(t), clusterPermissions(t), []string{"~{app:*", "&*"})
	perms = slices.DeleteFunc(perms, func(r string) bool { return r == perm })
	user, address := newClusterUser(t, ce.cluster, perms)
	refused := func() bool { return perm != "" && clusterDenials(ce.cluster, user)[perm[1:]] }

	open := func() *holdfast.Client {
		locks, err := redisstore.Open(t.Context(), address+"?prefix="+ce.prefix, longTimeout)
		if err != nil && !refused() {
			t.Fatal(err)
		}
		return locks
	}
	a, b := open(), open()
	if a == nil || b == nil {
		return
	}
	l := ce.lock(a, "k", longTTL)
	ctx, cancel := context.WithCancel(t.Context())
	done := async(func() error { return b.Do(ctx, "k", noop) })
	subscribers := func() int64 {
		return ce.cluster.Master(ce.prefix).Do("PUBSUB", "SHARDNUMSUB", ce.channel("k")).([]any)[1].(int64)
	}
	testutil.Eventually(ce, "the waiter subscribes or is denied", func() bool { return refused() || subscribers() == 1 })
	_ = ce.holder(b, "k")
	m := ce.cluster.StartMove(ce.prefix, ce.otherMaster(ce.prefix))
	m.MigrateKeys()
	if err := l.Unlock(); err != nil && perm != "+asking" {
		t.Error(err)
	}
	if perm == "" {
		if err := <-done; err != nil {
			t.Error(err)
		}
	}
	testutil.Eventually(ce, "the waiter unsubscribes or is denied", func() bool { return refused() || subscribers() == 0 })
	cancel()
	m.MigrateKeys()
	m.Finish()
	testutil.Eventually(ce, "the waiter unsubscribes or is denied", func() bool { return refused() || subscribers() == 0 })
	got := clusterDenials(ce.cluster, user)
	if perm == "" && len(got) > 0 || perm != "" && !got[perm[1:]] {
		t.Errorf("the nodes denied %v, want %q", got, perm)
	}
}
