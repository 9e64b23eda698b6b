package integration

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

const (
	redisPage    = "../../../docs/stores/redis.md"
	sentinelPage = "../../../docs/stores/sentinel.md"
	haproxyPage  = "../../../examples/haproxy/README.md"
)

// An aclProfile is a store configuration that has its own ACL rule in
// docs/stores/redis.md.
type aclProfile struct{ name, parameters string }

var (
	hashProfile     = aclProfile{"hash", "layout=hash"}
	stringProfile   = aclProfile{"string", "layout=string"}
	redissonProfile = aclProfile{"redisson", "layout=hash&tokens=redisson"}
)

// permissions returns the permissions that docs/stores/redis.md lists for p.
func (p aclProfile) permissions(t testing.TB) []string {
	t.Helper()
	if p == redissonProfile {
		return append(hashProfile.permissions(t), redistest.Permissions(t, redisPage, "redisson tokens")...)
	}
	return redistest.Permissions(t, redisPage, p.name)
}

// optionalPermissions returns the permissions that the store's README lists as optional.
func optionalPermissions(t testing.TB) []string {
	t.Helper()
	doc, err := os.ReadFile("../README.md")
	if err != nil {
		t.Fatal(err)
	}
	_, table, _ := strings.Cut(string(doc), "| Missing permission | Effect |\n")
	table, _, _ = strings.Cut(table, "\n\n")
	var found []string
	for _, row := range regexp.MustCompile("(?m)^\\| (`[^|]*`) \\|").FindAllStringSubmatch(strings.ReplaceAll(table, `\|`, "¦"), -1) {
		for _, perm := range regexp.MustCompile("`([^`]*)`").FindAllStringSubmatch(row[1], -1) {
			found = append(found, strings.ReplaceAll(perm[1], "¦", "|"))
		}
	}
	if len(found) == 0 {
		t.Fatal("the store's README has no table of optional permissions")
	}
	return found
}

// setUser defines an ACL user as docs/stores/redis.md says for the server's version.
func setUser(s *redistest.Server, name string, perms []string) {
	rules := append([]string{"reset", "resetchannels", "on", ">PASSWORD"}, perms...)
	if !redistest.AtLeast(6, 2) {
		rules = slices.DeleteFunc(rules, func(r string) bool { return r == "resetchannels" || r[0] == '&' })
	}
	s.Do(append([]any{"ACL", "SETUSER", name}, toArgs(rules)...)...)
}

// newUser creates an ACL user and returns its name and a URL with its credentials.
func newUser(t testing.TB, s *redistest.Server, perms []string) (name, address string) {
	t.Helper()
	name = rand.Text()
	setUser(s, name, perms)
	return name, (&url.URL{Scheme: "redis", User: url.UserPassword(name, "PASSWORD"), Host: s.Addr()}).String()
}

// Failures that a missing permission can cause. Most name an operation that is refused.
const (
	failOpen        = "open" // the handshake
	failLock        = "lock" // the later operations are then skipped
	failBusy        = "lock a held name"
	failRenew       = "renew"
	failRelease     = "release"
	failMinimumHold = "release with AtLeast"
	failBreak       = "break"
	failInspect     = "inspect"
	failList        = "list" // refused, or the hold is not listed
	failReadWrite   = "lock a read-write lock"
	failForeign     = "identify a foreign key" // ErrRefused instead of ErrKind
	failWaiterCount = "waiters are not counted"
	failSubscribe   = "subscription is down"
	failDeregister  = "record outlives Close"
	noFailure       = "" // no result shows the denial
)

// latchChannelRule is the only rule that v0.1.0 does not list.
const latchChannelRule = "&redisson_countdownlatch__channel__{app:*"

// fatalFailures are the failures that make locks unusable.
var fatalFailures = []string{failOpen, failLock, failBusy, failRenew, failRelease, failMinimumHold}

// failuresWithout maps each permission to the failures that occur without it.
var failuresWithout = map[aclProfile]map[string][]string{
	hashProfile: {
		"~app:*":                         {failLock},
		"&redisson_lock__channel:{app:*": {failSubscribe},
		"&redisson_lock__channel:app:*":  {failSubscribe},
		"&app:*":                         {failSubscribe},
		latchChannelRule:                 {noFailure},
		"+time":                          {failOpen},
		"+eval":                          {failOpen},
		"+evalsha":                       {failLock},
		"+hlen":                          {failBusy, failBreak, failReadWrite, failForeign},
		"+hset":                          {failLock},
		"+get":                           {failLock},
		"+set":                           {failOpen},
		"+pexpire":                       {failLock},
		"+hkeys":                         {failBusy, failBreak, failReadWrite},
		"+pttl":                          {failBusy, failRenew, failBreak, failReadWrite, failForeign},
		"+hexists":                       {failRenew, failMinimumHold},
		"+hdel":                          {failRelease, failMinimumHold, failBreak},
		"+subscribe":                     {failSubscribe},
		"+unsubscribe":                   {failSubscribe},
		"+ping":                          {failSubscribe},
		"+publish":                       {noFailure},
		"+hget":                          {failReadWrite},
		"+type":                          {failForeign},
		"+info":                          {noFailure},
		"+zadd":                          {failList},
		"+zremrangebyscore":              {failList},
		"+zrange":                        {failList, failWaiterCount},
		"+mget":                          {failList},
		"+pubsub|numsub":                 {failWaiterCount},
		"+del":                           {failDeregister},
		"+zrem":                          {noFailure},
	},
	stringProfile: {
		"~app:*":            {failLock},
		"&app:*":            {failSubscribe},
		"+time":             {failOpen},
		"+eval":             {failOpen},
		"+evalsha":          {failLock},
		"+get":              {failLock},
		"+set":              {failOpen},
		"+pttl":             {failBusy, failRenew, failMinimumHold, failBreak, failForeign},
		"+pexpire":          {failRenew, failMinimumHold, failBreak},
		"+del":              {failRelease, failBreak, failDeregister},
		"+subscribe":        {failSubscribe},
		"+unsubscribe":      {failSubscribe},
		"+ping":             {failSubscribe},
		"+publish":          {noFailure},
		"+type":             {failForeign},
		"+info":             {noFailure},
		"+zadd":             {failList},
		"+zremrangebyscore": {failList},
		"+zrange":           {failList},
		"+mget":             {failList},
		"+pubsub|numsub":    {noFailure},
		"+zrem":             {noFailure},
	},
	redissonProfile: {
		"~redisson_lock_token:{app:*": {failLock},
		"~redisson_lock_token:app:*":  {failLock},
	},
}

func isFatal(failure string) bool { return slices.Contains(fatalFailures, failure) }

// TestACLRequiredOnly checks that exclusion, waiting and handoff work without any of the
// optional permissions.
func TestACLRequiredOnly(t *testing.T) {
	t.Parallel()
	for _, p := range []aclProfile{hashProfile, stringProfile} {
		t.Run(p.name, func(t *testing.T) {
			t.Parallel()
			optional := optionalPermissions(t)
			perms := slices.DeleteFunc(p.permissions(t), func(r string) bool { return slices.Contains(optional, r) && isOptional(p, r) })
			perms = append(perms, "+info") // see TestServerThatMayEvictNeedsSortedSets
			_, address := newUser(t, redistest.Start(t, redistest.Spec{}), perms)
			holders := atomic.Int32{}
			tests := map[string]func(*testing.T){}
			for i := range 3 {
				tests[fmt.Sprint(i)] = func(t *testing.T) {
					locks, err := holdfast.Open(t.Context(), withoutPause(address+"?prefix=app:&"+p.parameters), longTimeout)
					if err != nil {
						t.Fatal(err)
					}
					defer locks.Close(context.WithoutCancel(t.Context()))
					for range 2 {
						err := locks.Do(t.Context(), "name", func(ctx context.Context, l *holdfast.Lease) error {
							if holders.Add(1) != 1 {
								t.Error("two clients hold the lock")
							}
							time.Sleep(20 * time.Millisecond)
							holders.Add(-1)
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

// Without INFO, a server that evicts looks like any other.
func TestServerThatMayEvictNeedsSortedSets(t *testing.T) {
	onNewServer(t, redistest.Spec{}, func(e *testEnv) {
		for _, missing := range []string{"zrange", "zadd"} {
			e.Do("ACL", "SETUSER", "default", "+@all", "-info", "-"+missing)
			_, err := e.open().Mutex("k", nil).TryLock(e.Context())
			if !errors.Is(err, holdfast.ErrRefused) || !strings.Contains(err.Error(), "+"+missing) || e.owner("k") != "" {
				e.Errorf("without %s, the error is %v, and the holder %q", missing, err, e.owner("k"))
			}
		}
	})
}

func isOptional(p aclProfile, perm string) bool {
	return !slices.ContainsFunc(failuresWithout[p][perm], isFatal)
}

// TestACLSelect checks that a database other than 0 needs the extra permission that
// docs/stores/redis.md lists.
func TestACLSelect(t *testing.T) {
	t.Parallel()
	more := redistest.Permissions(t, redisPage, "database")
	s, perms := redistest.Start(t, redistest.Spec{}), hashProfile.permissions(t)
	_, address := newUser(t, s, perms)
	if _, err := redisstore.Open(t.Context(), address+"/1?prefix=app:", longTimeout); !errors.Is(err, holdfast.ErrRefused) {
		t.Errorf("Open of database 1 without %s: %v, want %v", more, err, holdfast.ErrRefused)
	}
	_, address = newUser(t, s, append(perms, more...))
	locks, err := redisstore.Open(t.Context(), address+"/1?prefix=app:", longTimeout)
	if err != nil {
		t.Fatal(err)
	}
	if err := locks.Close(t.Context()); err != nil {
		t.Error(err)
	}
}

// TestConnectionSetupRefused checks that a refusal during connection setup is returned
// by the request that needed the connection.
func TestConnectionSetupRefused(t *testing.T) {
	t.Parallel()
	s := redistest.Start(t, redistest.Spec{})
	user, address := newUser(t, s, hashProfile.permissions(t))
	for name, u := range map[string]string{
		"an unknown user":      "redis://nobody:PASSWORD@" + s.Addr(),
		"a wrong password":     "redis://" + user + ":WRONG@" + s.Addr(),
		"no such database":     s.URL() + "/99",
		"a forbidden database": address + "/1",
	} {
		if _, err := redisstore.Open(t.Context(), u, longTimeout); !errors.Is(err, holdfast.ErrRefused) {
			t.Errorf("%s: Open: %v, want %v", name, err, holdfast.ErrRefused)
		}
	}

	store := urlStores(address, "")(t)().(*redisstore.Store)
	if err := store.Ping(t.Context()); err != nil {
		t.Fatal(err)
	}
	s.Do("ACL", "SETUSER", user, "resetpass", ">ANOTHER")
	s.Do("CLIENT", "KILL", "USER", user)
	request := driver.Request{Name: "name", Kind: driver.Mutex, Owner: holdfastOwner, TTL: time.Minute}
	for name, step := range map[string]func() error{
		"Try": func() error { _, err := store.Try(t.Context(), request); return err },
		"Release": func() error {
			_, err := store.Release(t.Context(), driver.Hold{Name: "name", Owner: holdfastOwner})
			return err
		},
		"Inspect": func() error { _, err := store.Inspect(t.Context(), "name"); return err },
	} {
		testutil.Eventually(t, name+" is refused", func() bool { // the first call may fail on the killed connection
			err := step()
			if err == nil {
				t.Fatalf("%s succeeded after the password changed", name)
			}
			return errors.Is(err, driver.ErrRefused)
		})
	}
	if err := store.Close(t.Context()); err != nil {
		t.Error(err)
	}
}

// clusterPermissions returns the extra permissions that docs/stores/redis.md lists for a
// cluster.
func clusterPermissions(t testing.TB) []string {
	t.Helper()
	perms := redistest.Permissions(t, redisPage, "cluster")
	if redistest.AtLeast(7) {
		return append(perms, redistest.Permissions(t, redisPage, "cluster 7")...)
	}
	return perms
}

// newClusterUser is like newUser, but creates the user on every node.
func newClusterUser(t testing.TB, c *redistest.Cluster, perms []string) (name, address string) {
	t.Helper()
	name, _ = newUser(t, c.Nodes[0], perms)
	for _, s := range c.Nodes[1:] {
		setUser(s, name, perms)
	}
	return name, "redis+cluster://" + name + ":PASSWORD@" + strings.Join(c.Addrs(), ",")
}

func toArgs(words []string) (args []any) {
	for _, w := range words {
		args = append(args, w)
	}
	return args
}

// TestDeniedPTTLKeepsLock checks that the test for a replica changes nothing, even if it
// cannot tell whether the key exists.
func TestDeniedPTTLKeepsLock(t *testing.T) {
	onSharedServer(t, func(e *testEnv) {
		_, address := newUser(e, e.Server, []string{"~*", "+@all", "-pttl", "-type"})
		c := e.openAt(strings.TrimPrefix(address, "redis://"))
		e.putLock("k", redissonOwner, longTTL.TTL)
		e.checkUnchanged("k", func() { _, _ = c.Mutex("k", nil).TryLock(e.Context()) })
	})
}
