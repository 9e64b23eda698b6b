package redistest

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"sync"
	"testing"

	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
)

// A Cluster is a local Redis Cluster of three masters with Spec.Replicas replicas each.
// Each node is a [Server]. Do is safe for concurrent use; the other methods are
// not.
type Cluster struct {
	// Nodes holds the three initial masters, followed by their replicas in the same
	// order.
	Nodes []*Server

	tb testing.TB
}

const (
	masters = 3
	slots   = 16384
)

// busOffset is the distance from a cluster node's port to its bus port. It is fixed
// before Redis 7.
const busOffset = 10000

// StartCluster starts a cluster for one test and waits until it accepts writes,
// which Redis delays by about two seconds. Even on a busy machine, no automatic
// failover happens before a call of EnableFailover.
func StartCluster(tb testing.TB, spec Spec) *Cluster {
	tb.Helper()
	testutil.NeedCommand(tb, program())
	c, dir, err := startCluster(spec)
	if err != nil {
		tb.Fatal(err)
	}
	tb.Cleanup(func() {
		c.kill()
		os.RemoveAll(dir)
	})
	c.tb = tb
	for _, s := range c.Nodes {
		s.tb = tb
	}
	return c
}

// SharedCluster is like [Shared] but returns a cluster.
func SharedCluster(tb testing.TB) *Cluster {
	tb.Helper()
	if runtime.GOOS != "linux" {
		return StartCluster(tb, Spec{})
	}
	testutil.NeedCommand(tb, program())
	c, err := sharedCluster()
	if err != nil {
		tb.Fatal(err)
	}
	clone := &Cluster{tb: tb}
	for _, s := range c.Nodes {
		node := *s
		node.tb = tb
		clone.Nodes = append(clone.Nodes, &node)
	}
	return clone
}

var sharedCluster = sync.OnceValues(func() (*Cluster, error) {
	c, dir, err := startCluster(Spec{})
	if err != nil {
		return nil, err
	}
	return c, servertest.RemoveAtExit(dir)
})

// startCluster starts all nodes concurrently. Each node's nodes.conf already
// describes the whole cluster, so CLUSTER MEET is not needed.
func startCluster(spec Spec) (*Cluster, string, error) {
	dir, err := os.MkdirTemp("", "redistest")
	if err != nil {
		return nil, "", err
	}
	for tries := 1; ; tries++ {
		c := &Cluster{}
		if err = c.launch(spec, filepath.Join(dir, fmt.Sprint(tries))); err == nil {
			return c, dir, nil
		}
		c.kill()
		if !errors.Is(err, errAddrInUse) || tries == 20 {
			os.RemoveAll(dir)
			return nil, "", fmt.Errorf("redistest: %w", err)
		}
	}
}

func (c *Cluster) launch(spec Spec, dir string) error {
	secret := newSecret()
	var all []string // lines of nodes.conf
	for i := range masters * (1 + cmp.Or(spec.Replicas, 1)) {
		s := &Server{spec: spec, dir: filepath.Join(dir, fmt.Sprint(i)), secret: secret}
		var err error
		if s.addr, s.busAddr, err = servertest.ReserveAddrPair(busOffset); err != nil {
			return err
		}
		c.Nodes = append(c.Nodes, s)
		all = append(all, c.configLine(i))
	}
	for i, s := range c.Nodes {
		if err := errors.Join(os.MkdirAll(s.dir, 0o700), s.prepare()); err != nil {
			return err
		}
		config := strings.Replace(strings.Join(all, ""), nodeID(i)+" "+c.endpoint(i)+" ", nodeID(i)+" "+c.endpoint(i)+" myself,", 1)
		config += fmt.Sprintf("vars currentEpoch %d lastVoteEpoch 0\n", masters)
		if err := os.WriteFile(filepath.Join(s.dataDir(), "nodes.conf"), []byte(config), 0o600); err != nil {
			return err
		}
	}
	return errors.Join(shareCertificate(c.Nodes), c.each((*Server).launch), c.waitReady())
}

// configLine returns the nodes.conf line for node i.
func (c *Cluster) configLine(i int) string {
	if i >= masters {
		return fmt.Sprintf("%s %s slave %s 0 0 %d connected\n", nodeID(i), c.endpoint(i), nodeID(i%masters), i%masters+1)
	}
	return fmt.Sprintf("%s %s master - 0 0 %d connected %d-%d\n", nodeID(i), c.endpoint(i), i+1, i*slots/masters, (i+1)*slots/masters-1)
}

func nodeID(i int) string { return fmt.Sprintf("%040x", i+1) }

// endpoint returns the address field of node i in nodes.conf.
func (c *Cluster) endpoint(i int) string {
	s := c.Nodes[i]
	_, bus, _ := strings.Cut(s.busAddr, ":")
	if !AtLeast(7, 2) {
		return s.addr + "@" + bus
	}
	// Without shard IDs in the file, Valkey 9.1 can fail an assertion in SPUBLISH.
	return s.addr + "@" + bus + ",,shard-id=" + nodeID(100+i%masters)
}

// each calls f for all nodes concurrently.
func (c *Cluster) each(f func(*Server) error) error { return each(c.Nodes, f) }

func each(servers []*Server, f func(*Server) error) error {
	errs := make([]error, len(servers))
	var wg sync.WaitGroup
	for i, s := range servers {
		wg.Go(func() { errs[i] = f(s) })
	}
	wg.Wait()
	return errors.Join(errs...)
}

func (c *Cluster) kill() {
	for _, s := range c.Nodes {
		if s.proc != nil {
			s.Kill()
		}
		servertest.ReleaseAddr(s.addr)
		servertest.ReleaseAddr(s.busAddr)
	}
}

// EnableFailover makes the cluster mark a node as down after one second without
// a reply. A master that is down is replaced one or two seconds later.
func (c *Cluster) EnableFailover() {
	c.tb.Helper()
	for _, s := range c.Nodes {
		if s.proc.Running() {
			s.Do("CONFIG", "SET", "cluster-node-timeout", 1000)
		}
	}
}

// WaitReady waits until every running node reports that the cluster accepts
// writes, and every replica is in sync.
func (c *Cluster) WaitReady() {
	c.tb.Helper()
	if err := c.waitReady(); err != nil {
		c.tb.Fatal(err)
	}
}

func (c *Cluster) waitReady() error {
	return c.each(func(s *Server) error {
		return await(s.addr+" is part of the cluster", func() bool {
			info, err := s.TryDo("CLUSTER", "INFO")
			if err != nil {
				return !s.proc.Running()
			}
			role, err := s.TryDo("INFO", "replication")
			return err == nil && strings.Contains(info.(string), "cluster_state:ok") &&
				!strings.Contains(role.(string), "master_link_status:down")
		})
	})
}

// await is like testutil.Eventually but returns an error, for use without a
// test.
func await(what string, cond func() bool) error {
	if !testutil.Poll(cond) {
		return fmt.Errorf("redistest: timed out after %v waiting until %s", testutil.Timeout, what)
	}
	return nil
}

// Addrs returns the addresses of all nodes.
func (c *Cluster) Addrs() (addrs []string) {
	for _, s := range c.Nodes {
		addrs = append(addrs, s.Addr())
	}
	return addrs
}

// Do runs a command on the master that owns the key args[1].
func (c *Cluster) Do(args ...any) any {
	c.tb.Helper()
	return c.Master(args[1]).Do(args...)
}

// Slot returns the hash slot of key.
func (c *Cluster) Slot(key any) int64 {
	c.tb.Helper()
	return c.anyRunningNode().Do("CLUSTER", "KEYSLOT", key).(int64)
}

func (c *Cluster) anyRunningNode() *Server {
	c.tb.Helper()
	for _, s := range c.Nodes {
		if s.proc.Running() {
			return s
		}
	}
	c.tb.Fatal("redistest: no cluster node is running")
	return nil
}

// Master waits until a running node claims the slot of key, and returns it.
func (c *Cluster) Master(key any) *Server {
	c.tb.Helper()
	slot := c.Slot(key)
	var found *Server
	if err := await(fmt.Sprintf("slot %d has a master", slot), func() bool {
		for _, s := range c.Nodes {
			if s.proc.Running() && s.owns(slot) {
				found = s
			}
		}
		return found != nil
	}); err != nil {
		c.tb.Fatal(err)
	}
	return found
}

// owns reports whether s considers itself the master of slot.
func (s *Server) owns(slot int64) bool {
	id, err := s.TryDo("CLUSTER", "MYID")
	return err == nil && s.slotOwner(slot) == id
}

// slotOwner returns the ID of the node that owns slot, according to s.
func (s *Server) slotOwner(slot int64) any {
	reply, err := s.TryDo("CLUSTER", "SLOTS")
	if err != nil {
		return nil
	}
	for _, part := range reply.([]any) {
		part := part.([]any)
		if part[0].(int64) <= slot && slot <= part[1].(int64) {
			return part[2].([]any)[2]
		}
	}
	return nil
}

// Replica returns a running replica of master.
func (c *Cluster) Replica(master *Server) *Server {
	c.tb.Helper()
	_, port, _ := strings.Cut(master.Addr(), ":")
	for _, s := range c.Nodes {
		if !s.proc.Running() {
			continue
		}
		if info := s.Do("INFO", "replication").(string); strings.Contains(info, "\nmaster_port:"+port+"\r") {
			return s
		}
	}
	c.tb.Fatalf("redistest: %s has no replica", master.Addr())
	return nil
}

// Promote forces a replica to take over, whether or not its master is running,
// and waits until all running nodes see the change. Unreplicated writes are
// lost.
func (c *Cluster) Promote(replica *Server) {
	c.tb.Helper()
	replica.Do("CLUSTER", "FAILOVER", "TAKEOVER")
	id := replica.Do("CLUSTER", "MYID").(string)
	if err := c.each(func(s *Server) error {
		return await(s.addr+" knows the new master", func() bool {
			nodes, err := s.TryDo("CLUSTER", "NODES")
			return err != nil && !s.proc.Running() || err == nil && isMaster(nodes.(string), id)
		})
	}); err != nil {
		c.tb.Fatal(err)
	}
	c.WaitReady()
}

// isMaster reports whether CLUSTER NODES output lists id as a master with slots.
func isMaster(nodes, id string) bool {
	for line := range strings.Lines(nodes) {
		if f := strings.Fields(line); f[0] == id {
			return strings.Contains(f[2], "master") && len(f) > 8
		}
	}
	return false
}
