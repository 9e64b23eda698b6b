package redistest

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"sync"
	"testing"

	"github.com/holdfast-go/holdfast/internal/testutil"
)

// A Cluster is a Redis Cluster on this machine: three masters, each with a
// replica. Nodes answer to the levers of Server, too. Do may be called from any
// goroutine, the rest from one at a time.
type Cluster struct {
	// Nodes are three that begin as masters, and after them their replicas, in the
	// same order.
	Nodes []*Server

	tb testing.TB
}

const (
	masters = 3
	slots   = 16384
)

// StartCluster runs a cluster for one test, with servers that a Spec describes.
// It takes writes when StartCluster returns, some two seconds later: no cluster
// does before. No node of it takes another's place by itself, however busy the
// machine, until Watch.
func StartCluster(tb testing.TB, spec Spec) *Cluster {
	tb.Helper()
	testutil.NeedCommand(tb, "redis-server")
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

// SharedCluster returns the one plain cluster of the test binary, as Shared does a
// server.
func SharedCluster(tb testing.TB) *Cluster {
	tb.Helper()
	if runtime.GOOS != "linux" {
		return StartCluster(tb, Spec{})
	}
	testutil.NeedCommand(tb, "redis-server")
	c, err := sharedCluster()
	if err != nil {
		tb.Fatal(err)
	}
	mine := &Cluster{tb: tb}
	for _, s := range c.Nodes {
		node := *s
		node.tb = tb
		mine.Nodes = append(mine.Nodes, &node)
	}
	return mine
}

var sharedCluster = sync.OnceValues(func() (*Cluster, error) {
	c, dir, err := startCluster(Spec{})
	if err != nil {
		return nil, err
	}
	return c, removeLater(dir)
})

// startCluster starts all nodes at once. Each finds the whole cluster written in
// its configuration, so that nobody has to introduce them.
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
		if !errors.Is(err, errTaken) || tries == 20 {
			os.RemoveAll(dir)
			return nil, "", fmt.Errorf("redistest: %w", err)
		}
	}
}

func (c *Cluster) launch(spec Spec, dir string) error {
	secret := newSecret()
	var all []string // lines of a configuration
	for i := range 2 * masters {
		s := &Server{spec: spec, dir: filepath.Join(dir, fmt.Sprint(i)), secret: secret}
		addr, err := freeAddr()
		if err == nil {
			s.bus, err = freeAddr()
		}
		if err != nil {
			return err
		}
		s.addr = addr
		c.Nodes = append(c.Nodes, s)
		all = append(all, c.line(i))
	}
	for i, s := range c.Nodes {
		if err := errors.Join(os.MkdirAll(s.dir, 0o700), s.prepare()); err != nil {
			return err
		}
		mine := strings.Replace(strings.Join(all, ""), nodeID(i)+" "+s.endpoint()+" ", nodeID(i)+" "+s.endpoint()+" myself,", 1)
		mine += fmt.Sprintf("vars currentEpoch %d lastVoteEpoch 0\n", masters)
		if err := os.WriteFile(filepath.Join(s.data(), "nodes.conf"), []byte(mine), 0o600); err != nil {
			return err
		}
	}
	return errors.Join(shareCertificate(c.Nodes), c.each((*Server).launch), c.settle())
}

// line is what a configuration says of node i.
func (c *Cluster) line(i int) string {
	s := c.Nodes[i]
	if i >= masters {
		return fmt.Sprintf("%s %s slave %s 0 0 %d connected\n", nodeID(i), s.endpoint(), nodeID(i-masters), i-masters+1)
	}
	return fmt.Sprintf("%s %s master - 0 0 %d connected %d-%d\n", nodeID(i), s.endpoint(), i+1, i*slots/masters, (i+1)*slots/masters-1)
}

func nodeID(i int) string { return fmt.Sprintf("%040x", i+1) }

// endpoint is the node's address as the others know it, with the port of their own
// talk.
func (s *Server) endpoint() string {
	_, bus, _ := strings.Cut(s.bus, ":")
	return s.addr + "@" + bus
}

// each calls f for all nodes at once.
func (c *Cluster) each(f func(*Server) error) error { return each(c.Nodes, f) }

func each(servers []*Server, f func(*Server) error) error {
	errs := make([]error, len(servers))
	var all sync.WaitGroup
	for i, s := range servers {
		all.Go(func() { errs[i] = f(s) })
	}
	all.Wait()
	return errors.Join(errs...)
}

func (c *Cluster) kill() {
	for _, s := range c.Nodes {
		if s.running != nil {
			s.Kill()
		}
		leaveAddr(s.addr)
		leaveAddr(s.bus)
	}
}

// Watch lets the nodes miss each other from now on: who is silent for a second is down,
// and replaced a second or two later.
func (c *Cluster) Watch() {
	c.tb.Helper()
	for _, s := range c.Nodes {
		if s.running.runs() {
			s.Do("CONFIG", "SET", "cluster-node-timeout", 1000)
		}
	}
}

// Settle waits until all nodes that run agree that the cluster takes writes, and
// each replica has its master's data.
func (c *Cluster) Settle() {
	c.tb.Helper()
	if err := c.settle(); err != nil {
		c.tb.Fatal(err)
	}
}

func (c *Cluster) settle() error {
	return c.each(func(s *Server) error {
		return await(s.addr+" is part of the cluster", func() bool {
			info, err := s.TryDo("CLUSTER", "INFO")
			if err != nil {
				return !s.running.runs()
			}
			role, err := s.TryDo("INFO", "replication")
			return err == nil && strings.Contains(info.(string), "cluster_state:ok") &&
				!strings.Contains(role.(string), "master_link_status:down")
		})
	})
}

// await polls for a condition of the harness itself.
func await(what string, holds func() bool) error {
	if !testutil.Poll(holds) {
		return fmt.Errorf("redistest: timed out after %v waiting until %s", testutil.Timeout, what)
	}
	return nil
}

// Addrs are the addresses of all nodes.
func (c *Cluster) Addrs() (addrs []string) {
	for _, s := range c.Nodes {
		addrs = append(addrs, s.Addr())
	}
	return addrs
}

// Do runs a command on the master that has its first key, which is its second
// word.
func (c *Cluster) Do(args ...any) any {
	c.tb.Helper()
	return c.Master(args[1]).Do(args...)
}

// Slot is where a key belongs.
func (c *Cluster) Slot(key any) int64 {
	c.tb.Helper()
	return c.living().Do("CLUSTER", "KEYSLOT", key).(int64)
}

// living is any node that runs.
func (c *Cluster) living() *Server {
	c.tb.Helper()
	for _, s := range c.Nodes {
		if s.running.runs() {
			return s
		}
	}
	c.tb.Fatal("redistest: no node runs")
	return nil
}

// Master is the node that has the slot of a key, by its own word.
func (c *Cluster) Master(key any) *Server {
	c.tb.Helper()
	slot := c.Slot(key)
	var found *Server
	if err := await(fmt.Sprintf("slot %d has a master", slot), func() bool {
		for _, s := range c.Nodes {
			if s.running.runs() && s.owns(slot) {
				found = s
			}
		}
		return found != nil
	}); err != nil {
		c.tb.Fatal(err)
	}
	return found
}

// owns reports whether a node takes itself for the master of a slot.
func (s *Server) owns(slot int64) bool {
	id, err := s.TryDo("CLUSTER", "MYID")
	return err == nil && s.owner(slot) == id
}

// owner returns the id of the node that has a slot, as this one sees it.
func (s *Server) owner(slot int64) any {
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

// Replica is a node that repeats what a master does.
func (c *Cluster) Replica(master *Server) *Server {
	c.tb.Helper()
	_, port, _ := strings.Cut(master.Addr(), ":")
	for _, s := range c.Nodes {
		if !s.running.runs() {
			continue
		}
		if info := s.Do("INFO", "replication").(string); strings.Contains(info, "\nmaster_port:"+port+"\r") {
			return s
		}
	}
	c.tb.Fatalf("redistest: %s has no replica", master.Addr())
	return nil
}

// Promote makes a replica the master, whether the old one lives or not, and
// returns when all nodes that run know. What the old one has not passed on is
// lost.
func (c *Cluster) Promote(replica *Server) {
	c.tb.Helper()
	replica.Do("CLUSTER", "FAILOVER", "TAKEOVER")
	id := replica.Do("CLUSTER", "MYID").(string)
	if err := c.each(func(s *Server) error {
		return await(s.addr+" knows the new master", func() bool {
			nodes, err := s.TryDo("CLUSTER", "NODES")
			return err != nil && !s.running.runs() || err == nil && isMaster(nodes.(string), id)
		})
	}); err != nil {
		c.tb.Fatal(err)
	}
	c.Settle()
}

// isMaster reads the answer of CLUSTER NODES.
func isMaster(nodes, id string) bool {
	for line := range strings.Lines(nodes) {
		if f := strings.Fields(line); f[0] == id {
			return strings.Contains(f[2], "master") && len(f) > 8
		}
	}
	return false
}
