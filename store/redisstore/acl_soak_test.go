//go:build soak

package redisstore_test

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
)

// TestRightsSuffice: with the rights that docs/stores/redis.md lists nothing is refused.
// TestConformanceConfigurations runs with them too.
func TestRightsSuffice(t *testing.T) {
	s := redistest.Start(t, redistest.Spec{Args: []string{"--acllog-max-len", "100000"}})
	tests := map[string]func(*testing.T){}
	for _, p := range []part{inHashes, inStrings, withJavas} {
		tests[p.name] = func(t *testing.T) {
			r := newRun(t, s, p, p.rights(t))
			r.use()
			if wrong, refused := slices.Sorted(maps.Keys(r.wrong)), denied(s, r.user); len(wrong)+len(refused) > 0 {
				t.Errorf("with all documented rights goes wrong: %q, refused: %v", wrong, refused)
			}
		}
	}
	concurrently(t, tests)
}

// TestRightsNeeded: without any one of the rights just that fails which the table
// says; the server was asked for it; and what docs/stores/redis.md calls optional is
// what locks do without.
func TestRightsNeeded(t *testing.T) {
	s := redistest.Start(t, redistest.Spec{Args: []string{"--acllog-max-len", "100000"}})
	tests := map[string]func(*testing.T){}
	optionals := map[string]bool{}
	for p, table := range missing {
		rights := p.rights(t)
		for _, right := range rights {
			wrong, ok := table[right]
			switch {
			case !ok && p == withJavas: // as without it
				continue
			case !ok:
				t.Errorf("%s: docs/stores/redis.md grants %s, of which this test does not know", p.name, right)
			case !slices.ContainsFunc(wrong, isNecessary):
				optionals[right] = true
			}
			rest := slices.DeleteFunc(slices.Clone(rights), func(r string) bool { return r == right })
			tests[p.name+" without "+right] = func(t *testing.T) { without(t, newRun(t, s, p, rest), right, wrong) }
		}
	}
	for _, right := range optional(t) {
		if !optionals[right] {
			t.Errorf("docs/stores/redis.md lists %s as optional: this test says it is not", right)
		}
		delete(optionals, right)
	}
	for right := range optionals {
		t.Errorf("docs/stores/redis.md does not say what is lost without %s", right)
	}
	concurrently(t, tests)
}

func without(t *testing.T, r *run, right string, wrong []string) {
	refused := right[1:]
	switch right[0] {
	case '~':
		refused = "key"
	case '&':
		refused = "channel"
	}
	r.slow = refused
	r.use()
	want := map[string]bool{}
	for _, w := range wrong {
		want[w] = w != nothing
	}
	delete(want, nothing)
	if !maps.Equal(r.wrong, want) {
		t.Errorf("this goes wrong: %q, want %q", slices.Sorted(maps.Keys(r.wrong)), slices.Sorted(maps.Keys(want)))
	}
	if got := denied(r.server, r.user); !got[refused] {
		t.Errorf("the server refused %v: want %q, else the right is not needed", got, refused)
	}
}

// denied returns what the server refused to a user: commands, "key", "channel".
func denied(s *redistest.Server, user string) map[string]bool {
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

// A run uses all that the store can do, as two clients of one user.
type run struct {
	*testing.T
	server *redistest.Server
	user   string
	prefix string
	layout redisstore.Layout
	a, b   *redisstore.Store
	id     string // of a's client
	other  string // of b's client, which leaves no lock behind
	slow   string // refused only after a while, for which to wait
	down   atomic.Bool
	wrong  map[string]bool
}

func newRun(t *testing.T, s *redistest.Server, p part, rights []string) *run {
	t.Helper()
	r := &run{T: t, server: s, prefix: "app:" + rand.Text() + ":", wrong: map[string]bool{}}
	user, address := newUser(t, s, rights)
	rdb, o, err := redisstore.Connect(address + "?timeout=20s&prefix=" + r.prefix + "&" + p.parameters)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = rdb.Close() })
	r.user, r.layout, r.id, r.other = user, o.Layout, newID(), newID()
	for store, id := range map[**redisstore.Store]string{&r.a: r.id, &r.b: r.other} {
		if *store, err = redisstore.NewStore(rdb, o); err != nil {
			t.Fatal(err)
		}
		(*store).Attach(driver.ClientInfo{ID: id, Host: "host"}, func(e driver.Event) {
			if e.Kind == driver.SubscriptionDown {
				r.down.Store(true)
			}
		})
	}
	return r
}

// newID returns a client's id.
func newID() string {
	var b [16]byte
	_, _ = rand.Read(b[:]) // never fails
	return fmt.Sprintf("%x-%x-%x-%x-%x", b[:4], b[4:6], b[6:8], b[8:10], b[10:])
}

// request is for a name that nobody frees within the test.
func (r *run) request(name string) driver.Request {
	return driver.Request{
		Name: name, Kind: driver.Mutex, Owner: fmt.Sprintf("%s:%d", r.id, 1<<62|mathrand.Int64()>>1),
		TTL: time.Minute, NotAfter: time.Now().Add(time.Minute),
	}
}

// check notes what goes wrong. No answer but a refusal will do.
func (r *run) check(what string, err error) bool {
	r.Helper()
	if err == nil {
		return true
	}
	if !errors.Is(err, driver.ErrRefused) || errors.Is(err, driver.ErrTemporary) {
		r.Errorf("%s: %v", what, err)
	}
	r.wrong[what] = true
	return false
}

func (r *run) use() {
	r.Helper()
	ctx, cancel := context.WithTimeout(r.Context(), 2*time.Minute)
	defer cancel()
	if r.check(atOpen, r.a.Ping(ctx)) {
		for _, name := range []string{rand.Text(), "{" + rand.Text() + "}"} {
			if r.keep(ctx, name) {
				r.end(ctx, name)
				r.look(ctx, name)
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
	r.wrong[recordLeft] = r.server.Do("EXISTS", r.prefix+"{hf:clients}:"+r.other).(int64) == 1
	r.wrong[down] = r.down.Load()
	maps.DeleteFunc(r.wrong, func(_ string, is bool) bool { return !is })
}

// keep takes a name, keeps it, lets somebody wait, and shows it. It reports
// whether the name could be had at all.
func (r *run) keep(ctx context.Context, name string) bool {
	g, err := r.a.Try(ctx, r.request(name))
	if !r.check(atLock, err) {
		return false
	}
	r.a.Renew(ctx, []driver.Hold{g.Hold}, func(_ int, _ driver.Validity, err error) { r.check(atRenew, err) })
	_, err = r.b.Try(ctx, r.request(name))
	var b *driver.Busy
	if !errors.As(err, &b) {
		r.check(atBusy, err)
	} else {
		r.wait(ctx, b, name)
	}
	_, err = r.a.Release(ctx, g.Hold)
	r.check(atRelease, err)
	return true
}

// wait waits until the waiter's subscription is there, or known not to be, and
// for what comes later.
func (r *run) wait(ctx context.Context, b *driver.Busy, name string) {
	ctx, cancel := context.WithCancel(ctx)
	over := make(chan struct{})
	go func() {
		defer close(over)
		for r.b.Wait(ctx, r.request(name), b) == nil {
		}
	}()
	subscribed := func() bool {
		n, _ := r.server.Do("PUBSUB", "NUMSUB", r.channel(name)).([]any)[1].(int64)
		return n > 0 || r.down.Load()
	}
	testutil.Eventually(r, "a subscription", subscribed)
	listed := func() bool { // after a moment; then a's client listens too
		text, _ := r.server.Do("GET", r.prefix+"{hf:clients}:"+r.id).(string)
		return strings.Contains(text, name)
	}
	testutil.Eventually(r, "a record of the hold", listed)
	if r.slow == "ping" { // after ten quiet seconds
		testutil.Eventually(r, "a ping", func() bool { return r.down.Load() })
	}
	r.show(ctx, name)
	cancel()
	<-over
	if r.slow == "unsubscribe" { // when the subscription has lingered
		testutil.Eventually(r, "an unsubscribe", func() bool { return denied(r.server, r.user)[r.slow] })
	}
}

func (r *run) channel(name string) string {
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

func (r *run) show(ctx context.Context, name string) {
	hs, err := r.a.Inspect(ctx, name)
	if r.check(atShow, err) && r.layout == redisstore.HashLayout {
		r.wrong[unknown] = r.wrong[unknown] || hs[0].Waiters < 0
	}
	hs, err = r.b.Inspect(ctx, "")
	if r.check(atList, err) {
		shown := slices.ContainsFunc(hs, func(h driver.Holding) bool { return h.Name == name })
		r.wrong[atList] = r.wrong[atList] || !shown
	}
}

// end ends holds in the other ways.
func (r *run) end(ctx context.Context, name string) {
	g, err := r.a.Try(ctx, r.request(name+"rest"))
	r.check(atLock, err)
	g.Hold.Rest = time.Minute
	_, err = r.a.Release(ctx, g.Hold)
	r.check(atRest, err)
	for _, now := range []bool{false, true} {
		g, err := r.a.Try(ctx, r.request(fmt.Sprint(name, now)))
		r.check(atLock, err)
		r.check(atBreak, r.b.Break(ctx, g.Hold.Name, g.Hold.Owner, g.Hold.Token, now))
	}
}

// look asks for names at whose keys is something else.
func (r *run) look(ctx context.Context, name string) {
	r.server.Do("RPUSH", r.prefix+name+"list", "x")
	if _, err := r.a.Try(ctx, r.request(name+"list")); !errors.Is(err, driver.ErrKind) {
		r.check(atForeign, err)
	}
	if r.layout == redisstore.HashLayout {
		r.server.Do("HSET", r.prefix+name+"rw", "mode", "read", newID()+":1", 1)
		r.server.Do("PEXPIRE", r.prefix+name+"rw", 60_000)
		if _, err := r.a.Try(ctx, r.request(name+"rw")); !errors.As(err, new(*driver.Busy)) {
			r.check(atJava, err)
		}
	}
}

// TestRefusedRecord: a client whose record is refused does not try again and
// again.
func TestRefusedRecord(t *testing.T) {
	t.Parallel()
	s, m := alone(t, redisstore.HashLayout)
	rights := slices.DeleteFunc(inHashes.rights(t), func(r string) bool { return r == "+zadd" })
	user, address := newUser(t, s.Server, rights)
	locks, err := redisstore.Open(t.Context(), address+"?prefix=app:", unhurried)
	if err != nil {
		t.Fatal(err)
	}
	defer locks.Close(context.WithoutCancel(t.Context()))
	lease := s.lock(locks, "name", nil)
	records := 0
	testutil.Eventually(s, "writing the hold into the record", func() bool {
		for _, name := range sent(m) {
			if name == "record" {
				records++
			}
		}
		return records >= 2
	})
	if !denied(s.Server, user)["zadd"] {
		t.Error("the record was not refused")
	}
	begin := time.Now()
	time.Sleep(3500 * time.Millisecond)
	s.unlock(lease)
	time.Sleep(3500 * time.Millisecond)
	got := count(sent(m))["record"]
	took := time.Since(begin)
	if most := 2 + int(took/(10*time.Second)); got > most { // when it is due, and when nothing is held any more
		t.Errorf("in %v it was sent %d times more", took, got)
	}
}

// refusals are what the nodes refused to a user.
func refusals(c *redistest.Cluster, user string) map[string]bool {
	all := map[string]bool{}
	for _, s := range c.Nodes {
		maps.Copy(all, denied(s, user))
	}
	return all
}

// TestClusterRightsNeeded: each of the rights that a cluster asks for is used, and
// they suffice while a slot moves too.
func TestClusterRightsNeeded(t *testing.T) {
	c := redistest.SharedCluster(t)
	tests := map[string]func(*testing.T){"all": func(t *testing.T) { withoutRight(t, c, "") }}
	for _, right := range clusterRights(t) {
		tests["without "+right] = func(t *testing.T) { withoutRight(t, c, right) }
	}
	concurrently(t, tests)
}

func withoutRight(t *testing.T, shared *redistest.Cluster, right string) {
	s := newSite(t, shared.Nodes[0], redisstore.HashLayout)
	s.cluster, s.prefix = true, "{app:"+s.prefix+"}:"
	f := &field{s, redistest.SharedCluster(t)}
	rights := slices.Concat(inHashes.rights(t), clusterRights(t), []string{"~{app:*", "&*"})
	rights = slices.DeleteFunc(rights, func(r string) bool { return r == right })
	user, address := newMember(t, f.c, rights)
	refused := func() bool { return right != "" && refusals(f.c, user)[right[1:]] }

	open := func() *holdfast.Client {
		locks, err := redisstore.Open(t.Context(), address+"?prefix="+f.prefix, unhurried)
		if err != nil && !refused() {
			t.Fatal(err)
		}
		return locks
	}
	a, b := open(), open()
	if a == nil || b == nil {
		return
	}
	l := f.lock(a, "k", long)
	ctx, cancel := context.WithCancel(t.Context())
	over := begin(func() error { return b.Do(ctx, "k", nothingToDo) })
	heard := func() int64 {
		return f.c.Master(f.prefix).Do("PUBSUB", "SHARDNUMSUB", f.channel("k")).([]any)[1].(int64)
	}
	testutil.Eventually(f, "waiting", func() bool { return refused() || heard() == 1 })
	_ = f.holder(b, "k")
	m := f.c.StartMove(f.prefix, f.other(f.prefix))
	m.Keys()
	if err := l.Unlock(); err != nil && right != "+asking" {
		t.Error(err)
	}
	if right == "" {
		if err := <-over; err != nil {
			t.Error(err)
		}
	}
	testutil.Eventually(f, "deserted", func() bool { return refused() || heard() == 0 })
	cancel()
	m.Keys()
	m.Finish()
	testutil.Eventually(f, "deserted", func() bool { return refused() || heard() == 0 })
	got := refusals(f.c, user)
	if right == "" && len(got) > 0 || right != "" && !got[right[1:]] {
		t.Errorf("the nodes refused %v", got)
	}
}
