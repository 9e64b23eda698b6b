package redisstore_test

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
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
	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
	"github.com/holdfast-go/holdfast/store/redisstore"
)

// A part is a way to use the store that has a rule of its own in docs/stores/redis.md.
type part struct{ name, parameters string }

var (
	inHashes    = part{"hash", "layout=hash"}
	inStrings   = part{"string", "layout=string"}
	withJavas   = part{"redisson", "layout=hash&tokens=redisson"}
	aclCommands = regexp.MustCompile(`(?s)ACL SETUSER app reset on '>PASSWORD' (.*?)\n` + "```")
)

// rights returns what docs/stores/redis.md tells people to grant.
func (p part) rights(t testing.TB) []string {
	t.Helper()
	doc := guide(t)
	found := aclCommands.FindAllStringSubmatch(doc, -1)
	if len(found) != 2 {
		t.Fatalf("docs/stores/redis.md has %d ACL rules, want one for each layout", len(found))
	}
	plain := strings.NewReplacer("\\\n", " ", "'", "")
	hash, text := strings.Fields(plain.Replace(found[0][1])), strings.Fields(plain.Replace(found[1][1]))
	switch p {
	case inStrings:
		return text
	case withJavas:
		more := regexp.MustCompile("(?m)^With `tokens=redisson` add `(.*)`").FindStringSubmatch(doc)
		if more == nil {
			t.Fatal("docs/stores/redis.md does not say what to add with tokens=redisson")
		}
		return append(hash, strings.Fields(plain.Replace(more[1]))...)
	}
	return hash
}

func guide(t testing.TB) string {
	t.Helper()
	doc, err := os.ReadFile("../../docs/stores/redis.md")
	if err != nil {
		t.Fatal(err)
	}
	return string(doc)
}

// optional returns the rights that docs/stores/redis.md says one can do without.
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

func isNecessary(what string) bool { return slices.Contains(necessary, what) }

// TestNecessaryRights: with none of the optional rights clients still exclude
// each other, wait, and pass locks on.
func TestNecessaryRights(t *testing.T) {
	t.Parallel()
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

// TestRightToSelect: what docs/stores/redis.md adds for other databases is needed there.
func TestRightToSelect(t *testing.T) {
	t.Parallel()
	more := regexp.MustCompile("(?m)^With a database other than 0 add `(.*?)`").FindStringSubmatch(guide(t))
	if more == nil {
		t.Fatal("docs/stores/redis.md does not say what to add for other databases")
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

	store := atURL(address, "")(t)().(*redisstore.Store)
	if err := store.Ping(t.Context()); err != nil {
		t.Fatal(err)
	}
	s.Do("ACL", "SETUSER", user, "resetpass", ">ANOTHER")
	s.Do("CLIENT", "KILL", "USER", user)
	request := driver.Request{Name: "name", Kind: driver.Mutex, Owner: ours, TTL: time.Minute}
	for what, step := range map[string]func() error{
		"Try": func() error { _, err := store.Try(t.Context(), request); return err },
		"Release": func() error {
			_, err := store.Release(t.Context(), driver.Hold{Name: "name", Owner: ours})
			return err
		},
		"Inspect": func() error { _, err := store.Inspect(t.Context(), "name"); return err },
	} {
		testutil.Eventually(t, what+" is refused", func() bool { // the first may find the connection cut
			err := step()
			if err == nil {
				t.Fatalf("%s with a password that was changed did not fail", what)
			}
			return errors.Is(err, driver.ErrRefused)
		})
	}
	if err := store.Close(t.Context()); err != nil {
		t.Error(err)
	}
}
