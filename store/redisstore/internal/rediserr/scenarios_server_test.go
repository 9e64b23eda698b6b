package rediserr_test

import (
	"context"
	"crypto/rand"
	"net"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
	"github.com/holdfast-go/holdfast/store/redisstore"
)

type request func(context.Context, redis.UniversalClient) error

// A serverCase sends requests to a server in a particular state.
type serverCase struct {
	args       []string // server arguments
	prepare    func(*testing.T, *redistest.Server)
	user, path string    // in the URL
	requests   []request // defaults to appendDirectly and appendInScript
}

func (c serverCase) run(t *testing.T) (errs []error) {
	s := redistest.Start(t, redistest.Spec{Args: c.args})
	if c.prepare != nil {
		c.prepare(t, s)
	}
	if c.requests == nil {
		c.requests = []request{appendDirectly, appendInScript}
	}
	rdb := newPlainClient(t, "redis://"+c.user+s.Addr()+c.path)
	for _, send := range c.requests {
		errs = append(errs, classify(send(t.Context(), rdb)))
	}
	return errs
}

// proxyReply imitates a service that answers scripts with an error.
func proxyReply(text redistest.Error) scenario {
	return func(t *testing.T) []error {
		p := redistest.NewProxy(t, redistest.ProxyRules{Reject: func(command []string) redistest.Error {
			if command[0] == "eval" {
				return text
			}
			return ""
		}}, redistest.Shared(t))
		return []error{classify(appendInScript(t.Context(), newPlainClient(t, p.URL())))}
	}
}

// appUser returns the server arguments that create the ACL user "app".
func appUser(rules ...string) []string {
	return append([]string{"--user", "app", "on", ">pw"}, rules...)
}

// configure changes a setting.
func configure(name, value string) func(*testing.T, *redistest.Server) {
	return func(_ *testing.T, s *redistest.Server) { s.Do("CONFIG", "SET", name, value) }
}

func foreignKey(_ *testing.T, s *redistest.Server) { s.Do("LPUSH", "app:key", "x") }

func badArity(ctx context.Context, rdb redis.UniversalClient) error {
	return rdb.Do(ctx, "APPEND").Err()
}

// failAfterWrite runs a script that writes and then fails.
func failAfterWrite(fails string) request {
	return func(ctx context.Context, rdb redis.UniversalClient) error {
		return rdb.Eval(ctx, "redis.call('SET', 'k', 1) "+fails, nil).Err()
	}
}

// deniedInScript calls a denied command from a script. The error text depends on the
// server version.
func deniedInScript(text string) scenario {
	return func(t *testing.T) []error {
		errs := serverCase{args: appUser("~app:*", "+@all", "-append"), user: "app:pw@", requests: []request{appendInScript}}.run(t)
		if !contains(errs[0], text) && contains(errs[0], "grant the user the permissions") {
			t.Skipf("not applicable: this Redis version words the error differently: %v", errs[0])
		}
		return errs
	}
}

// keepLoading makes a server reload its data slowly.
func keepLoading(t *testing.T, s *redistest.Server) {
	for _, kv := range [][2]string{{"rdbcompression", "no"}, {"loading-process-events-interval-bytes", "1024"}, {"key-load-delay", "10000"}} {
		s.Do("CONFIG", "SET", kv[0], kv[1])
	}
	s.Do("DEBUG", "POPULATE", "3000", "key", "1024")
	go func() { _, _ = s.TryDo("DEBUG", "RELOAD") }() // returns when the server stops
	testutil.Eventually(t, "loading", func() bool {
		info, err := s.TryDo("INFO", "persistence")
		return err == nil && strings.Contains(info.(string), "loading:1")
	})
}

// fillMaxClients uses up the server's connection limit.
func fillMaxClients(t *testing.T, s *redistest.Server) {
	first, err := net.Dial("tcp", s.Addr())
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = first.Close() })
	if _, err := first.Write([]byte("PING\r\n")); err != nil {
		t.Fatal(err)
	}
	if _, err := first.Read(make([]byte, 10)); err != nil {
		t.Fatal(err)
	}
	s.Do("CONFIG", "SET", "maxclients", "1")
}

// scriptKilled kills a script. Only a script that has not written can be killed.
func scriptKilled(t *testing.T) []error {
	s := redistest.Start(t, redistest.Spec{})
	s.Do("CONFIG", "SET", "lua-time-limit", "10")
	rdb := newPlainClient(t, s.URL())
	result := make(chan error)
	go func() { result <- rdb.Eval(t.Context(), "while true do end", nil).Err() }()
	testutil.Eventually(t, "killed", func() bool {
		_, err := s.TryDo("SCRIPT", "KILL")
		return err == nil
	})
	return []error{classify(<-result)}
}

// demoted demotes a master while a grant is waiting for replicas.
func demoted(t *testing.T) []error {
	s := redistest.Start(t, redistest.Spec{})
	store, err := redisstore.NewStore(newPlainClient(t, s.URL()), &redisstore.Options{NoRestartPause: true, Replicas: 1, ReplicasTimeout: time.Minute})
	if err != nil {
		t.Fatal(err)
	}
	result := make(chan error)
	go func() { result <- tryAcquire(t.Context(), store) }()
	testutil.Eventually(t, "waiting for replicas", func() bool {
		return strings.Contains(s.Do("INFO", "clients").(string), "blocked_clients:1")
	})
	redistest.Demote(t, s)
	return []error{<-result}
}

func tryAcquire(ctx context.Context, store *redisstore.Store) error {
	_, err := store.Try(ctx, newRequest())
	return err
}

func newRequest() driver.Request {
	return driver.Request{
		Name: "n", Kind: driver.Mutex, Owner: "0a8e5f3c-52d1-4b6f-9c3e-7d1f5a2b8c90:1",
		TTL: time.Minute, NotAfter: time.Now().Add(time.Minute),
	}
}

// noCluster uses a cluster URL for a standalone server.
func noCluster(t *testing.T) []error {
	return requestTo("redis+cluster://" + redistest.Start(t, redistest.Spec{}).Addr())(t)
}

// clusterNodeReply uses a standalone URL for a cluster node and causes the given error
// code.
func clusterNodeReply(code string) scenario {
	return func(t *testing.T) []error {
		c, tag := redistest.SharedCluster(t), "{"+rand.Text()+"}"
		from, to := c.Master(tag), anotherMaster(c, tag)
		rdb := newPlainClient(t, from.URL())
		rdb.Set(t.Context(), tag+"here", 1, time.Minute)
		eval := func(rdb *redis.Client, keys ...string) error { return rdb.Eval(t.Context(), appendScript, keys).Err() }
		if code == "MOVED" {
			return []error{classify(eval(newPlainClient(t, to.URL()), tag))}
		}
		if code == "CROSSSLOT" {
			return []error{classify(eval(rdb, "{a}", "{b}"))}
		}
		keys := map[string][]string{"ASK": {tag + "new"}, "TRYAGAIN": {tag + "here", tag + "new"}}[code]
		m := c.StartMove(tag, to)
		err := classify(eval(rdb, keys...))
		m.MigrateKeys()
		m.Finish()
		return []error{err}
	}
}

// disputedSlot makes one node assign a slot to another node without informing it. The
// other node must not be importing the slot, or some server versions would claim it.
func disputedSlot(t *testing.T) []error {
	c, prefix := redistest.SharedCluster(t), rand.Text()+":"
	key := "{" + prefix + "n}"
	from, to := c.Master(key), anotherMaster(c, key)
	assign := func(s *redistest.Server) { from.Do("CLUSTER", "SETSLOT", c.Slot(key), "NODE", s.Do("CLUSTER", "MYID")) }
	assign(to)
	defer assign(from)
	store, err := redisstore.NewStore(newClient(t, "redis+cluster://"+strings.Join(c.Addrs(), ",")), &redisstore.Options{NoRestartPause: true, Prefix: prefix})
	if err != nil {
		t.Fatal(err)
	}
	testutil.Eventually(t, "the acquire fails with MOVED", func() bool {
		ctx, cancel := context.WithTimeout(t.Context(), time.Second) // limits the retries
		defer cancel()
		err = tryAcquire(ctx, store)
		return contains(err, "MOVED")
	})
	return []error{err}
}

// anotherMaster returns a master that does not serve key.
func anotherMaster(c *redistest.Cluster, key string) *redistest.Server {
	owner := c.Master(key)
	return c.Nodes[slices.IndexFunc(c.Nodes, func(s *redistest.Server) bool {
		return s.Addr() != owner.Addr() && s.Do("ROLE").([]any)[0] == "master"
	})]
}

// unknownMaster asks sentinels for a master that they do not know.
func unknownMaster(t *testing.T) []error {
	url, _ := strings.CutSuffix(redistest.SharedGroup(t).URL(), redistest.GroupName)
	return requestTo(url + "nobody")(t)
}
