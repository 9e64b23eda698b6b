package redisstore_test

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"maps"
	mathrand "math/rand/v2"
	"net/url"
	"os"
	"regexp"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
	"github.com/holdfast-go/holdfast/store/redisstore"
)

// A part is a way to use the store that has a rule of its own in docs/redis.md.
type part struct{ name, parameters string }

var (
	inHashes    = part{"hash", "layout=hash"}
	inStrings   = part{"string", "layout=string"}
	withJavas   = part{"redisson", "layout=hash&tokens=redisson"}
	aclCommands = regexp.MustCompile(`(?s)ACL SETUSER app reset on '>PASSWORD' (.*?)\n` + "```")
)

// rights returns what docs/redis.md tells people to grant.
func (p part) rights(t testing.TB) []string {
	t.Helper()
	doc := guide(t)
	found := aclCommands.FindAllStringSubmatch(doc, -1)
	if len(found) != 2 {
		t.Fatalf("docs/redis.md has %d ACL rules, want one for each layout", len(found))
	}
	plain := strings.NewReplacer("\\\n", " ", "'", "")
	hash, text := strings.Fields(plain.Replace(found[0][1])), strings.Fields(plain.Replace(found[1][1]))
	switch p {
	case inStrings:
		return text
	case withJavas:
		more := regexp.MustCompile("(?m)^With `tokens=redisson` add `(.*)`").FindStringSubmatch(doc)
		if more == nil {
			t.Fatal("docs/redis.md does not say what to add with tokens=redisson")
		}
		return append(hash, strings.Fields(plain.Replace(more[1]))...)
	}
	return hash
}

func guide(t testing.TB) string {
	t.Helper()
	doc, err := os.ReadFile("../../docs/redis.md")
	if err != nil {
		t.Fatal(err)
	}
	return string(doc)
}

// optional returns the rights that docs/redis.md says one can do without.
func optional(t testing.TB) []string {
	t.Helper()
	_, table, _ := strings.Cut(guide(t), "| without | what is lost |\n")
	table, _, _ = strings.Cut(table, "\n\n")
	var found []string
	for _, row := range regexp.MustCompile("(?m)^\\| (`[^|]*`) \\|").FindAllStringSubmatch(strings.ReplaceAll(table, `\|`, "¦"), -1) {
		for _, right := range regexp.MustCompile("`([^`]*)`").FindAllStringSubmatch(row[1], -1) {
			found = append(found, strings.ReplaceAll(right[1], "¦", "|"))
		}
	}
	return found
}

// newUser makes a user with some rights, and returns the URL with which it comes.
func newUser(t testing.TB, s *redistest.Server, rights []string) (name, address string) {
	t.Helper()
	name = rand.Text()
	set := []any{"ACL", "SETUSER", name, "reset", "on", ">PASSWORD"}
	for _, r := range rights {
		set = append(set, r)
	}
	s.Do(set...)
	return name, (&url.URL{Scheme: "redis", User: url.UserPassword(name, "PASSWORD"), Host: s.Addr()}).String()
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

// What goes wrong without a right.
const (
	atOpen     = "open" // the first contact is refused
	atLock     = "lock" // and all the following, each refused
	atBusy     = "lock a held one"
	atRenew    = "renew"
	atRelease  = "release"
	atRest     = "release with AtLeast"
	atBreak    = "break"
	atShow     = "show one"
	atList     = "list" // or the hold is not in it
	atJava     = "lock a read-write lock"
	atForeign  = "know a foreign key" // is refused and not ErrKind
	unknown    = "waiters are not counted"
	down       = "subscription is down"
	recordLeft = "record outlives Close"
	nothing    = "" // that shows in any answer
)

// necessary are those that nobody can do without.
var necessary = []string{atOpen, atLock, atBusy, atRenew, atRelease, atRest}

// missing says what goes wrong, right by right.
var missing = map[part]map[string][]string{
	inHashes: {
		"~app:*":                         {atLock},
		"&redisson_lock__channel:{app:*": {down},
		"&redisson_lock__channel:app:*":  {down},
		"&app:*":                         {down},
		"+time":                          {atOpen},
		"+eval":                          {atOpen},
		"+evalsha":                       {atLock},
		"+hlen":                          {atLock},
		"+hset":                          {atLock},
		"+get":                           {atLock},
		"+set":                           {atLock},
		"+pexpire":                       {atLock},
		"+hkeys":                         {atBusy, atBreak, atJava},
		"+pttl":                          {atBusy, atRenew, atBreak, atJava, atForeign},
		"+hexists":                       {atRenew, atRest},
		"+hdel":                          {atRelease, atRest, atBreak},
		"+subscribe":                     {down},
		"+unsubscribe":                   {down},
		"+ping":                          {down},
		"+publish":                       {nothing},
		"+hget":                          {atJava},
		"+type":                          {atForeign},
		"+info":                          {nothing},
		"+zadd":                          {atList},
		"+zremrangebyscore":              {atList},
		"+zrange":                        {atList},
		"+mget":                          {atList},
		"+pubsub|numsub":                 {unknown},
		"+del":                           {recordLeft},
		"+zrem":                          {nothing},
	},
	inStrings: {
		"~app:*":            {atLock},
		"&app:*":            {down},
		"+time":             {atOpen},
		"+eval":             {atOpen},
		"+evalsha":          {atLock},
		"+get":              {atLock},
		"+set":              {atLock},
		"+pttl":             {atBusy, atRenew, atBreak, atForeign},
		"+pexpire":          {atRenew, atRest},
		"+del":              {atRelease, atBreak, recordLeft},
		"+subscribe":        {down},
		"+unsubscribe":      {down},
		"+ping":             {down},
		"+publish":          {nothing},
		"+type":             {atForeign},
		"+info":             {nothing},
		"+zadd":             {atList},
		"+zremrangebyscore": {atList},
		"+zrange":           {atList},
		"+mget":             {atList},
		"+pubsub|numsub":    {nothing},
		"+zrem":             {nothing},
	},
	withJavas: {
		"~redisson_lock_token:{app:*": {atLock},
		"~redisson_lock_token:app:*":  {atLock},
	},
}

// TestRightsSuffice: with the rights that docs/redis.md lists nothing is refused.
// TestConformance runs with them too.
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
// says; the server was asked for it; and what docs/redis.md calls optional is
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
				t.Errorf("%s: docs/redis.md grants %s, of which this test does not know", p.name, right)
			case !slices.ContainsFunc(wrong, isNecessary):
				optionals[right] = true
			}
			rest := slices.DeleteFunc(slices.Clone(rights), func(r string) bool { return r == right })
			tests[p.name+" without "+right] = func(t *testing.T) { without(t, newRun(t, s, p, rest), right, wrong) }
		}
	}
	for _, right := range optional(t) {
		if !optionals[right] {
			t.Errorf("docs/redis.md lists %s as optional: this test says it is not", right)
		}
		delete(optionals, right)
	}
	for right := range optionals {
		t.Errorf("docs/redis.md does not say what is lost without %s", right)
	}
	concurrently(t, tests)
}

func isNecessary(what string) bool { return slices.Contains(necessary, what) }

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
	r.until("a subscription", subscribed)
	listed := func() bool { // after a moment; then a's client listens too
		text, _ := r.server.Do("GET", r.prefix+"{hf:clients}:"+r.id).(string)
		return strings.Contains(text, name)
	}
	r.until("a record of the hold", listed)
	if r.slow == "ping" { // after ten quiet seconds
		r.until("a ping", func() bool { return r.down.Load() })
	}
	r.show(ctx, name)
	cancel()
	<-over
	if r.slow == "unsubscribe" { // when the subscription has lingered
		r.until("an unsubscribe", func() bool { return denied(r.server, r.user)[r.slow] })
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

// until polls for a condition.
func (r *run) until(what string, ok func() bool) {
	r.Helper()
	for late := time.Now().Add(limit); !ok(); time.Sleep(10 * time.Millisecond) {
		if time.Now().After(late) {
			r.Fatalf("there was no %s in time", what)
		}
	}
}

// TestNecessaryRights: with none of the optional rights clients still exclude
// each other, wait, and pass locks on.
func TestNecessaryRights(t *testing.T) {
	for _, p := range []part{inHashes, inStrings} {
		t.Run(p.name, func(t *testing.T) {
			t.Parallel()
			optional := optional(t)
			rights := slices.DeleteFunc(p.rights(t), func(r string) bool { return slices.Contains(optional, r) && isOptional(p, r) })
			_, address := newUser(t, redistest.Start(t, redistest.Spec{}), rights)
			inside := atomic.Int32{}
			tests := map[string]func(*testing.T){}
			for i := range 3 {
				tests[fmt.Sprint(i)] = func(t *testing.T) {
					locks, err := holdfast.Open(t.Context(), address+"?prefix=app:&"+p.parameters, unhurried)
					if err != nil {
						t.Fatal(err)
					}
					defer locks.Close(context.WithoutCancel(t.Context()))
					for range 2 {
						err := locks.Do(t.Context(), "name", func(ctx context.Context, l *holdfast.Lease) error {
							if inside.Add(1) != 1 {
								t.Error("two are inside")
							}
							time.Sleep(20 * time.Millisecond)
							inside.Add(-1)
							return ctx.Err()
						})
						if err != nil {
							t.Error(err)
						}
					}
				}
			}
			concurrently(t, tests)
		})
	}
}

func isOptional(p part, right string) bool {
	return !slices.ContainsFunc(missing[p][right], isNecessary)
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
	s.until("writing the hold into the record", func() bool {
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

// TestRightToSelect: what docs/redis.md adds for other databases is needed there.
func TestRightToSelect(t *testing.T) {
	t.Parallel()
	more := regexp.MustCompile("(?m)^With a database other than 0 add `(.*?)`").FindStringSubmatch(guide(t))
	if more == nil {
		t.Fatal("docs/redis.md does not say what to add for other databases")
	}
	s, rights := redistest.Start(t, redistest.Spec{}), inHashes.rights(t)
	_, address := newUser(t, s, rights)
	if _, err := redisstore.Open(t.Context(), address+"/1?prefix=app:", unhurried); !errors.Is(err, holdfast.ErrRefused) {
		t.Errorf("without %s database 1 is %v, want %v", more[1], err, holdfast.ErrRefused)
	}
	_, address = newUser(t, s, append(rights, more[1]))
	locks, err := redisstore.Open(t.Context(), address+"/1?prefix=app:", unhurried)
	if err != nil {
		t.Fatal(err)
	}
	if err := locks.Close(t.Context()); err != nil {
		t.Error(err)
	}
}

// TestNotLetIn: what the server refuses while a connection comes about is the
// error of the request that needed it.
func TestNotLetIn(t *testing.T) {
	t.Parallel()
	s := redistest.Start(t, redistest.Spec{})
	user, address := newUser(t, s, inHashes.rights(t))
	for what, u := range map[string]string{
		"an unknown user":   "redis://nobody:PASSWORD@" + s.Addr(),
		"a wrong password":  "redis://" + user + ":WRONG@" + s.Addr(),
		"no such database":  s.URL() + "/99",
		"a forbidden other": address + "/1",
	} {
		if _, err := redisstore.Open(t.Context(), u, unhurried); !errors.Is(err, holdfast.ErrRefused) {
			t.Errorf("%s: Open said %v, want %v", what, err, holdfast.ErrRefused)
		}
	}

	r := newRun(t, s, inHashes, inHashes.rights(t))
	if err := r.a.Ping(t.Context()); err != nil {
		t.Fatal(err)
	}
	s.Do("ACL", "SETUSER", r.user, "resetpass", ">ANOTHER")
	s.Do("CLIENT", "KILL", "USER", r.user)
	for what, step := range map[string]func() error{
		"Try": func() error { _, err := r.a.Try(t.Context(), r.request("name")); return err },
		"Release": func() error {
			_, err := r.a.Release(t.Context(), driver.Hold{Name: "name", Owner: newID() + ":1"})
			return err
		},
		"Inspect": func() error { _, err := r.a.Inspect(t.Context(), "name"); return err },
	} {
		r.until("refusal of "+what, func() bool { // the first may find the connection cut
			err := step()
			if err == nil {
				t.Fatalf("%s with a password that was changed did not fail", what)
			}
			return errors.Is(err, driver.ErrRefused)
		})
	}
	for _, x := range []*redisstore.Store{r.a, r.b} {
		if err := x.Close(t.Context()); err != nil {
			t.Error(err)
		}
	}
}
