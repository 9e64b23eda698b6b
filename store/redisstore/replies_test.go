package redisstore

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"net"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
)

// dial returns a client of our own for the URL of a server.
func dial(t *testing.T, rawURL string) *redis.Client {
	t.Helper()
	return reach(t, rawURL).(*redis.Client)
}

// reach returns a client of our own for any URL. Unless that has a timeout, it is
// longer than a busy machine stalls.
func reach(t *testing.T, rawURL string) redis.UniversalClient {
	t.Helper()
	set, err := parse(rawURL, noEnv)
	if err != nil {
		t.Fatal(err)
	}
	rdb := set.client(cmp.Or(set.options.Client.Timeout, time.Minute))
	t.Cleanup(func() { _ = rdb.Close() })
	return rdb
}

// step writes to a key, as the store does inside a script.
const step = "return redis.call('APPEND', KEYS[1], 'x')"

func inside(ctx context.Context, rdb redis.UniversalClient) error {
	return rdb.Eval(ctx, step, []string{"app:key"}).Err()
}

// outside does the same without a script.
func outside(ctx context.Context, rdb redis.UniversalClient) error {
	return rdb.Append(ctx, "app:key", "x").Err()
}

// question is a request, of which only the error matters.
type question func(context.Context, redis.UniversalClient) error

// A scene is a server, and somebody who asks it.
type scene struct {
	args       []string // of the server
	prepare    func(*testing.T, *redistest.Server)
	user, path string     // in the URL
	ask        []question // outside a script and inside, if there is none
}

// play returns what each request comes to.
func (c scene) play(t *testing.T) (errs []error) {
	s := redistest.Start(t, redistest.Spec{Args: c.args})
	if c.prepare != nil {
		c.prepare(t, s)
	}
	if c.ask == nil {
		c.ask = []question{outside, inside}
	}
	rdb := dial(t, "redis://"+c.user+s.Addr()+c.path)
	for _, ask := range c.ask {
		errs = append(errs, classify(ask(t.Context(), rdb)))
	}
	return errs
}

// app makes the user app with some rights.
func app(rights ...string) []string {
	return append([]string{"--user", "app", "on", ">pw"}, rights...)
}

// configure changes a setting.
func configure(name, value string) func(*testing.T, *redistest.Server) {
	return func(_ *testing.T, s *redistest.Server) { s.Do("CONFIG", "SET", name, value) }
}

func foreignKey(_ *testing.T, s *redistest.Server) { s.Do("LPUSH", "app:key", "x") }

// wrongly asks for something that nobody knows.
func wrongly(ctx context.Context, rdb redis.UniversalClient) error {
	return rdb.Do(ctx, "APPEND").Err()
}

// halfWay runs a script that has written when it fails.
func halfWay(fails string) question {
	return func(ctx context.Context, rdb redis.UniversalClient) error {
		return rdb.Eval(ctx, "redis.call('SET', 'k', 1) "+fails, nil).Err()
	}
}

// forbiddenInside calls a command in a script that the user may not use. Servers
// differ in their words for that.
func forbiddenInside(words string) provocation {
	return func(t *testing.T) []error {
		errs := scene{args: app("~app:*", "+@all", "-append"), user: "app:pw@", ask: []question{inside}}.play(t)
		if !says(errs[0], words) && says(errs[0], grant) {
			t.Skipf("not applicable: this Redis version words the error differently: %v", errs[0])
		}
		return errs
	}
}

// keepLoading makes a server restart with data that takes it long to read.
func keepLoading(t *testing.T, s *redistest.Server) {
	for _, kv := range [][2]string{{"rdbcompression", "no"}, {"loading-process-events-interval-bytes", "1024"}, {"key-load-delay", "10000"}} {
		s.Do("CONFIG", "SET", kv[0], kv[1])
	}
	s.Do("DEBUG", "POPULATE", "3000", "key", "1024")
	go func() { _, _ = s.TryDo("DEBUG", "RELOAD") }() // ends with the server
	testutil.Eventually(t, "loading", func() bool {
		info, err := s.TryDo("INFO", "persistence")
		return err == nil && strings.Contains(info.(string), "loading:1")
	})
}

// orphan makes a server the replica of one that does not exist.
func orphan(t *testing.T, s *redistest.Server) {
	host, port, _ := net.SplitHostPort(deadAddr(t))
	s.Do("REPLICAOF", host, port)
}

// failToSave takes away the folder to save to.
func failToSave(t *testing.T, s *redistest.Server) {
	dir := s.Do("CONFIG", "GET", "dir").([]any)[1].(string)
	if err := os.Remove(dir); err != nil {
		t.Fatal(err)
	}
	s.Do("CONFIG", "SET", "save", "3600 1000000")
	s.Do("BGSAVE")
	testutil.Eventually(t, "failed to save", func() bool {
		return strings.Contains(s.Do("INFO", "persistence").(string), "rdb_last_bgsave_status:err")
	})
}

// keepBusy runs a script that never ends.
func keepBusy(t *testing.T, s *redistest.Server) {
	s.Do("CONFIG", "SET", "lua-time-limit", "10")
	go func() { _, _ = s.TryDo("EVAL", "while true do end", "0") }() // ends with the server
	testutil.Eventually(t, "busy", func() bool {
		_, err := s.TryDo("GET", "key")
		return err != nil && strings.HasPrefix(err.Error(), "BUSY")
	})
}

// crowd takes the only place for a connection.
func crowd(t *testing.T, s *redistest.Server) {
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

// scriptKilled is about a script that has not written, or it could not be killed.
func scriptKilled(t *testing.T) []error {
	s := redistest.Start(t, redistest.Spec{})
	s.Do("CONFIG", "SET", "lua-time-limit", "10")
	rdb := dial(t, s.URL())
	said := make(chan error)
	go func() { said <- rdb.Eval(t.Context(), "while true do end", nil).Err() }()
	testutil.Eventually(t, "killed", func() bool {
		_, err := s.TryDo("SCRIPT", "KILL")
		return err == nil
	})
	return []error{classify(<-said)}
}

// demoted is a master that becomes a replica while a grant waits for its own.
func demoted(t *testing.T) []error {
	s := redistest.Start(t, redistest.Spec{})
	store, err := NewStore(dial(t, s.URL()), &Options{Replicas: 1, ReplicasTimeout: time.Minute})
	if err != nil {
		t.Fatal(err)
	}
	said := make(chan error)
	go func() { said <- try(t.Context(), store) }()
	testutil.Eventually(t, "waiting for replicas", func() bool {
		return strings.Contains(s.Do("INFO", "clients").(string), "blocked_clients:1")
	})
	orphan(t, s)
	return []error{<-said}
}

// try asks a store for the lock n.
func try(ctx context.Context, store *Store) error {
	_, err := store.Try(ctx, wish())
	return err
}

// wish is for the lock n.
func wish() driver.Request {
	return driver.Request{
		Name: "n", Kind: driver.Mutex, Owner: "0a8e5f3c-52d1-4b6f-9c3e-7d1f5a2b8c90:1",
		TTL: time.Minute, NotAfter: time.Now().Add(time.Minute),
	}
}

// noCluster takes a server for a node of a cluster.
func noCluster(t *testing.T) []error {
	return at("redis+cluster://" + redistest.Start(t, redistest.Spec{}).Addr())(t)
}

// fromNode takes a node of a cluster for a server, and returns the error that begins
// with a word.
func fromNode(word string) provocation {
	return func(t *testing.T) []error {
		c, tag := redistest.SharedCluster(t), "{"+rand.Text()+"}"
		from, to := c.Master(tag), anotherMaster(c, tag)
		rdb := dial(t, from.URL())
		rdb.Set(t.Context(), tag+"here", 1, time.Minute)
		eval := func(rdb *redis.Client, keys ...string) error { return rdb.Eval(t.Context(), step, keys).Err() }
		if word == "MOVED" {
			return []error{classify(eval(dial(t, to.URL()), tag))}
		}
		if word == "CROSSSLOT" {
			return []error{classify(eval(rdb, "{a}", "{b}"))}
		}
		keys := map[string][]string{"ASK": {tag + "new"}, "TRYAGAIN": {tag + "here", tag + "new"}}[word]
		m := c.StartMove(tag, to)
		err := classify(eval(rdb, keys...))
		m.Keys()
		m.Finish()
		return []error{err}
	}
}

// undecided is a cluster of which one node gave a slot away to another, which has
// not heard of it. That one must not be importing the slot: some servers take it then
// when they notice.
func undecided(t *testing.T) []error {
	c, prefix := redistest.SharedCluster(t), rand.Text()+":"
	key := "{" + prefix + "n}"
	from, to := c.Master(key), anotherMaster(c, key)
	give := func(s *redistest.Server) { from.Do("CLUSTER", "SETSLOT", c.Slot(key), "NODE", s.Do("CLUSTER", "MYID")) }
	give(to)
	defer give(from)
	store, err := NewStore(reach(t, "redis+cluster://"+strings.Join(c.Addrs(), ",")), &Options{Prefix: prefix})
	if err != nil {
		t.Fatal(err)
	}
	testutil.Eventually(t, "told so", func() bool {
		ctx, cancel := context.WithTimeout(t.Context(), time.Second) // for which it asks again
		defer cancel()
		err = try(ctx, store)
		return says(err, "MOVED")
	})
	return []error{err}
}

// anotherMaster returns one that does not have a key.
func anotherMaster(c *redistest.Cluster, key string) *redistest.Server {
	has := c.Master(key)
	return c.Nodes[slices.IndexFunc(c.Nodes, func(s *redistest.Server) bool {
		return s.Addr() != has.Addr() && s.Do("ROLE").([]any)[0] == "master"
	})]
}

// unknownMaster asks sentinels for a master that they do not know.
func unknownMaster(t *testing.T) []error {
	url, _ := strings.CutSuffix(redistest.SharedGroup(t).URL(), redistest.GroupName)
	return at(url + "nobody")(t)
}

// TestReplyTexts: what servers say that are not on this machine.
func TestReplyTexts(t *testing.T) {
	const in62 = "ERR Error running script (call to f_8f55ae4a3be429c6d38c5d5db3e80edf89197b64): @user_script:41: "
	type errs = []error
	for text, c := range map[string]struct {
		is   errs
		says string
	}{
		in62 + "@user_script: 41: -OOM command not allowed when used memory > 'maxmemory'. ":                    {errs{driver.ErrRefused, driver.ErrTemporary}, "raise its maxmemory"},
		in62 + "@user_script: 41: -READONLY You can't write against a read only replica. ":                      {errs{driver.ErrRefused, driver.ErrTemporary}, "connect to its master"},
		in62 + "@user_script: 41: -MISCONF Redis is configured to save RDB snapshots, but it is currently not ": {errs{driver.ErrRefused, driver.ErrTemporary}, "free some disk space"},
		in62 + "@user_script: 41: -NOREPLICAS Not enough good replicas to write. ":                              {errs{driver.ErrRefused, driver.ErrTemporary}, "start them"},
		in62 + "Script killed by user with SCRIPT KILL... ":                                                     {errs{driver.ErrRefused, driver.ErrTemporary}, "SCRIPT KILL"},
		in62 + "The user executing the script can't run this command or subcommand ":                            {errs{driver.ErrRefused}, "docs/stores/redis.md"},
		in62 + "@user_script: 41: -NOPERM The user executing the script can't access at least one of the keys ": {errs{driver.ErrRefused}, "docs/stores/redis.md"},
		in62 + "WRONGTYPE Operation against a key holding the wrong kind of value ":                             {errs{driver.ErrKind}, "another name"},
		in62 + "user_script:41: attempt to compare nil with number ":                                            {errs{driver.ErrUnknown}, "attempt to compare"},

		"TRYAGAIN Multiple keys request during rehashing of slot":                      {errs{driver.ErrRefused, driver.ErrTemporary}, "wait"},
		"MOVED 3999 127.0.0.1:6381":                                                    {errs{driver.ErrRefused}, "Redis Cluster"},
		"ASK 3999 127.0.0.1:6381":                                                      {errs{driver.ErrRefused}, "Redis Cluster"},
		"ERR This instance has cluster support disabled":                               {errs{driver.ErrRefused}, "write redis://"},
		"DENIED Redis is running in protected mode because protected mode is enabled":  {errs{driver.ErrRefused}, "give it a password"},
		"ERR something that nobody has seen":                                           {errs{driver.ErrRefused}, "nobody has seen"},
		"OOMPH is another word":                                                        {errs{driver.ErrRefused}, "another word"},
		"ERR unknown command `AUTH`, with args beginning with: `ann`, `s3cr3t`, ":      {errs{driver.ErrRefused}, "unknown command `AUTH`: Redis"},
		"ERR unknown command 'HELLO', with args beginning with: '3' 'AUTH' 's3cr3t' ":  {errs{driver.ErrRefused}, "unknown command 'HELLO': Redis"},
		"ERR unknown command `EVAL`, with args beginning with: `-OOM `, ` -READONLY `": {errs{driver.ErrRefused}, "6.2 or newer"},
	} {
		err := classifyReply(text)
		for _, kind := range []error{driver.ErrRefused, driver.ErrTemporary, driver.ErrKind, driver.ErrUnknown} {
			if errors.Is(err, kind) != slices.Contains(c.is, kind) {
				t.Errorf("%s is %v: want %v", text, err, c.is)
			}
		}
		if !strings.Contains(err.Error(), c.says) || strings.Contains(err.Error(), "s3cr3t") {
			t.Errorf("%s is %v: want %q", text, err, c.says)
		}
	}
}

// TestRepliesAreDocumented: each answer that we know has its row.
func TestRepliesAreDocumented(t *testing.T) {
	doc, err := os.ReadFile("../../docs/stores/redis-errors.md")
	if err != nil {
		t.Fatal(err)
	}
	for _, a := range slices.Concat(temporary, permanent, []answer{foreign}) {
		if !strings.Contains(string(doc), "`"+strings.TrimSpace(a.begins)) {
			t.Errorf("docs/stores/redis-errors.md does not say what %q means", a.begins)
		}
	}
}
