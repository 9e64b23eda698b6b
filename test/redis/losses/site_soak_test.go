//go:build soak && unix

package losses

import (
	"context"
	"fmt"
	"net"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
	"github.com/holdfast-go/holdfast/test/harness/scenario"
)

// The tests mostly wait, so two cores can serve this many.
func TestMain(m *testing.M) { scenario.Main(m, 6) }

// pause is how long Redis grants nothing after it may have lost locks.
const pause = 2 * time.Second

// The permissions that the manual of v0.9.0 gives. They are copied because users' ACLs do not
// change with the manual.
const (
	commonRules = `on >secret ~app:* &app:* +time +eval +evalsha +get +set +del +pttl +pexpire
		+publish +subscribe +unsubscribe +ping +type +info +zadd +zremrangebyscore +zrange +zrem +mget +pubsub|numsub`
	hashRules = ` &redisson_lock__channel:{app:* &redisson_lock__channel:app:* &redisson_countdownlatch__channel__{app:*
		+hlen +hkeys +hexists +hset +hdel +hget`
	clusterRules  = ` +cluster|slots +cluster|info +asking +spublish +ssubscribe +sunsubscribe +pubsub|shardnumsub`
	sentinelRules = `on >secret +sentinel|get-master-addr-by-name allchannels +subscribe +ping
		+sentinel|master +sentinel|sentinels +sentinel|myid +sentinel|ckquorum`
)

// A variant is a way to use a site. In the zero value, clients have the plain URL.
type variant struct {
	stringLayout bool
	acl          bool // clients have only the permissions above
	veteran      bool // one client makes all of the rivals' tries; otherwise each has a new one
}

// variants has each pair of values of two fields.
var variants = []variant{{}, {stringLayout: true, veteran: true}, {acl: true, veteran: true}, {stringLayout: true, acl: true}}

func (v variant) String() string {
	return choose(v.stringLayout, "string", "hash") + choose(v.acl, ",acl", "") + choose(v.veteran, ",veteran", ",newcomers")
}

func choose[T any](first bool, a, b T) T {
	if first {
		return a
	}
	return b
}

// A site is a deployment of Redis with stock settings. Its servers are older than a pause, and
// the first lock on each still waits for one.
type site struct {
	*testing.T
	variant
	base    string            // the URL without a user and parameters
	master  *redistest.Server // in a cluster, the master of all names
	standby *redistest.Server // a replica of the master
	address *redistest.Link   // leads to the master
	stream  *redistest.Link   // leads from the standby to the master
	group   *redistest.Group
	cluster *redistest.Cluster
}

func (s *site) rules() string { return commonRules + choose(s.stringLayout, "", hashRules) }

// start starts a server whose users survive a restart.
func (s *site) start(args ...string) *redistest.Server {
	spec := redistest.Spec{Defaults: true, Args: args}
	if s.acl {
		spec.ACL = []string{"app " + s.rules()}
	}
	return redistest.Start(s, spec)
}

func (s *site) addUser(rules string, servers []*redistest.Server) {
	if s.acl {
		for _, server := range servers {
			server.Do(words("ACL SETUSER app reset " + rules)...)
		}
	}
}

func lone(s *site) {
	s.master = s.start()
	s.base = "redis://" + s.master.Addr()
	s.awaitAge(s.master)
}

// proxied is a lone server behind an address.
func proxied(s *site) {
	lone(s)
	s.address = redistest.NewLink(s, s.master.Addr())
	s.base = "redis://" + s.address.Addr()
}

// managed is a master and its replica behind one address.
func managed(s *site) {
	s.standby = s.start()
	proxied(s)
	s.replicate()
}

// replicate makes the standby follow the master through a new stream.
func (s *site) replicate() {
	s.master.Do("CONFIG", "SET", "repl-diskless-sync-delay", 0)
	s.stream = redistest.NewLink(s, s.master.Addr())
	host, port, _ := net.SplitHostPort(s.stream.Addr())
	s.standby.Do("REPLICAOF", host, port)
	testutil.Eventually(s, "the standby is connected", func() bool {
		return strings.Contains(s.standby.Do("INFO", "replication").(string), "master_link_status:up")
	})
	s.master.Do("SET", "streamed", 1)
	s.awaitStandby()
}

// awaitStandby waits until the standby has the master's writes.
func (s *site) awaitStandby() {
	offset := infoNumber(s.master, "master_repl_offset")
	testutil.Eventually(s, "the standby is current", func() bool { return infoNumber(s.standby, "slave_repl_offset") >= offset })
}

// promote moves the address to the standby, and leaves open connections alone.
func (s *site) promote() {
	s.standby.Do("REPLICAOF", "NO", "ONE")
	s.master, s.standby = s.standby, s.master
	s.address.Redirect(s.master.Addr())
}

func sentinel(replicas int) func(*site) {
	return func(s *site) {
		s.group = redistest.StartGroup(s, redistest.Spec{Defaults: true, Replicas: replicas})
		s.master, s.standby = s.group.Servers[0], s.group.Servers[1]
		s.base = "redis+sentinel://" + addrs(s.group.Sentinels) + "/" + redistest.GroupName
		s.addUser(s.rules(), s.group.Servers)
		s.addUser(sentinelRules, s.group.Sentinels)
		s.awaitAge(s.group.Servers...)
	}
}

// awaitSentinel returns the first sentinel once that would accept an order to fail over.
func (s *site) awaitSentinel() *redistest.Server {
	first := s.group.Sentinels[0]
	testutil.Eventually(s, "the sentinel has examined the replica", func() bool {
		return strings.Contains(fmt.Sprint(first.Do("SENTINEL", "REPLICAS", redistest.GroupName)), "master-link-status ok")
	})
	return first
}

// failOver lets the sentinels replace the master, which must be down.
func (s *site) failOver() {
	for _, sentinel := range s.group.Sentinels { // After a split vote, they would wait for six minutes.
		sentinel.Do("SENTINEL", "SET", redistest.GroupName, "failover-timeout", 3000)
	}
	s.master = s.group.WaitFailover(s.master)
}

func cluster(s *site) {
	s.cluster = redistest.StartCluster(s, redistest.Spec{Defaults: true})
	s.master = s.cluster.Nodes[1]
	s.standby = s.cluster.Replica(s.master)
	s.base = "redis+cluster://" + addrs(s.cluster.Nodes[:3])
	s.addUser(s.rules()+clusterRules, s.cluster.Nodes)
	s.awaitAge(s.cluster.Nodes...)
}

func addrs(servers []*redistest.Server) string {
	var list []string
	for _, s := range servers {
		list = append(list, s.Addr())
	}
	return strings.Join(list, ",")
}

func newSite(t *testing.T, v variant, deploy func(*site)) *site {
	t.Parallel()
	if v.acl && !redistest.AtLeast(7) {
		t.Skip("not applicable: the permissions are those for Redis 7")
	}
	s := &site{T: t, variant: v}
	deploy(s)
	return s
}

func (s *site) awaitAge(servers ...*redistest.Server) {
	for _, server := range servers {
		for infoNumber(server, "uptime_in_seconds") < 4 {
			time.Sleep(100 * time.Millisecond)
		}
	}
}

func infoNumber(s *redistest.Server, field string) int {
	_, rest, _ := strings.Cut(s.Do("INFO").(string), "\n"+field+":")
	text, _, _ := strings.Cut(rest, "\r")
	n, _ := strconv.Atoi(text)
	return n
}

// url adds the variant's settings and the given parameters to a base URL.
func (s *site) url(base string, parameters ...string) string {
	u, err := url.Parse(base)
	servertest.Check(s, err)
	if s.stringLayout {
		parameters = append(parameters, "layout=string")
	}
	if s.acl {
		u.User = url.UserPassword("app", "secret")
		parameters = append(parameters, "prefix=app:")
		if strings.Contains(u.Scheme, "sentinel") {
			parameters = append(parameters, "sentinel_user=app", "sentinel_password_file="+servertest.WriteFile(s, servertest.Dir(s), "password", "secret"))
		}
	}
	u.RawQuery = strings.Join(parameters, "&")
	return u.String()
}

// client opens a client of the site.
func (s *site) client(parameters ...string) *holdfast.Client {
	s.Helper()
	return s.open(s.url(s.base, parameters...))
}

func (s *site) open(url string) *holdfast.Client {
	s.Helper()
	c, err := holdfast.Open(s.Context(), url, nil)
	servertest.Check(s, err)
	s.Cleanup(func() { abandon(c) })
	return c
}

// abandon closes a client without waiting for its leases.
func abandon(c *holdfast.Client) {
	ctx, cancel := context.WithCancel(context.Background())
	cancel()
	_ = c.Close(ctx)
}

func (s *site) key(name string) string { return choose(s.acl, "app:", "") + name }

// name returns a name that starts with stem and whose lock is on the master.
func (s *site) name(stem string) string {
	name := stem
	for i := 0; s.cluster != nil && s.cluster.Master(s.key(name)) != s.master; i++ {
		name = fmt.Sprint(stem, i)
	}
	return name
}

func (s *site) crash() { s.master.Restart() }

func (s *site) restartEmpty() {
	s.master.Wipe()
	s.master.Restart()
}

func (s *site) restartCleanly() {
	s.master.Stop()
	s.master.Restart()
}

func (s *site) flush() { s.master.Do("FLUSHALL") }

// evicting gives the servers of a site a memory limit and a policy.
func evicting(policy string, deploy func(*site)) func(*site) {
	return func(s *site) {
		deploy(s)
		servers := []*redistest.Server{s.master}
		if s.cluster != nil {
			servers = s.cluster.Nodes
		}
		for _, server := range servers {
			server.Do("CONFIG", "SET", "maxmemory", "12mb")
			server.Do("CONFIG", "SET", "maxmemory-policy", policy)
		}
	}
}

// withoutInfo hides a server's run ID, uptime and eviction policy from the clients.
func withoutInfo(deploy func(*site)) func(*site) {
	return func(s *site) {
		deploy(s)
		s.master.Do("ACL", "SETUSER", choose(s.acl, "app", "default"), "-info")
	}
}

// evict fills the master's memory with a list until writes fail and the names are gone, and
// then deletes the list.
func (s *site) evict(names ...string) {
	list, chunk := s.key(s.name("backlog")), strings.Repeat("x", 128<<10)
	before := infoNumber(s.master, "evicted_keys")
	testutil.Eventually(s, "the memory is full", func() bool {
		_, err := s.master.TryDo("RPUSH", list, chunk)
		return strings.HasPrefix(fmt.Sprint(err), "OOM") &&
			!slices.ContainsFunc(names, func(name string) bool { return s.master.Do("EXISTS", s.key(name)) == int64(1) })
	})
	s.master.Do("DEL", list)
	if infoNumber(s.master, "evicted_keys") == before {
		s.Fatal("nothing was evicted")
	}
}

func words(line string) (args []any) {
	for word := range strings.FieldsSeq(line) {
		args = append(args, word)
	}
	return args
}
