package redistest

import (
	"cmp"
	"errors"
	"fmt"
	"net/url"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
)

// A Group is a local Sentinel deployment: one master, its replicas and three
// sentinels. Each is a [Server], so faults such as clock skew can be injected
// into one process. A Group is not safe for concurrent use.
type Group struct {
	Servers   []*Server // the first is the initial master
	Sentinels []*Server

	tb           testing.TB
	disconnected time.Time // when DisconnectReplicas was called; zero after Heal or EnableFailover
}

// GroupName is the master name in the sentinels' configuration.
const GroupName = "mymaster"

// groupSize is the number of sentinels, and by default that of the servers.
const groupSize = 3

// Values of Sentinel's down-after-milliseconds. The long one is the default and
// prevents failovers that a test did not request.
const (
	downAfterLong  = 10 * time.Minute
	downAfterShort = 2 * time.Second
)

// noMaster is the value of Server.replicaOf for the initial master.
const noMaster = "nobody"

// Replicas and sentinels authenticate as separate ACL users, so that
// DisconnectReplicas and Partition can lock them out.
const (
	replicaUser  = "redistest-replica"
	sentinelUser = "redistest-sentinel"
)

// StartGroup starts a group for one test. Spec.Password applies to the sentinels
// too. On return, the replicas are in sync and the sentinels know each other.
// Even on a busy machine, no failover happens before a call of EnableFailover,
// WaitFailover or Failover.
func StartGroup(tb testing.TB, spec Spec) *Group {
	tb.Helper()
	testutil.NeedCommand(tb, program())
	g, dir, err := startGroup(spec)
	if err != nil {
		tb.Fatal(err)
	}
	tb.Cleanup(func() {
		g.kill()
		os.RemoveAll(dir)
	})
	g.tb = tb
	for _, s := range slices.Concat(g.Servers, g.Sentinels) {
		s.tb = tb
	}
	return g
}

// SharedGroup is like [Shared] but returns a group.
func SharedGroup(tb testing.TB) *Group {
	tb.Helper()
	if runtime.GOOS != "linux" {
		return StartGroup(tb, Spec{})
	}
	testutil.NeedCommand(tb, program())
	g, err := sharedGroup()
	if err != nil {
		tb.Fatal(err)
	}
	clone := &Group{tb: tb}
	for i := range groupSize {
		server, sentinel := *g.Servers[i], *g.Sentinels[i]
		server.tb, sentinel.tb = tb, tb
		clone.Servers, clone.Sentinels = append(clone.Servers, &server), append(clone.Sentinels, &sentinel)
	}
	return clone
}

var sharedGroup = sync.OnceValues(func() (*Group, error) {
	g, dir, err := startGroup(Spec{})
	if err != nil {
		return nil, err
	}
	return g, servertest.RemoveAtExit(dir)
})

func startGroup(spec Spec) (*Group, string, error) {
	dir, err := os.MkdirTemp("", "redistest")
	if err != nil {
		return nil, "", err
	}
	for tries := 1; ; tries++ {
		g := &Group{}
		if err = g.launch(spec, filepath.Join(dir, fmt.Sprint(tries))); err == nil {
			return g, dir, nil
		}
		g.kill()
		if !errors.Is(err, errAddrInUse) || tries == 20 {
			os.RemoveAll(dir)
			return nil, "", fmt.Errorf("redistest: %w", err)
		}
	}
}

func (g *Group) launch(spec Spec, dir string) error {
	secret := newSecret()
	servers := 1 + cmp.Or(spec.Replicas, groupSize-1)
	for i := range servers + groupSize {
		s := &Server{spec: spec, dir: filepath.Join(dir, fmt.Sprint(i)), secret: secret}
		var err error
		if s.addr, err = servertest.ReserveAddr(); err != nil {
			return err
		}
		if err := errors.Join(os.MkdirAll(s.dir, 0o700), s.prepare()); err != nil {
			return err
		}
		switch {
		case i >= servers:
			s.sentinelConf = filepath.Join(s.dir, "sentinel.conf")
			g.Sentinels = append(g.Sentinels, s)
			continue
		case i == 0:
			s.replicaOf = noMaster
		default:
			s.replicaOf = g.Servers[0].addr
		}
		g.Servers = append(g.Servers, s)
	}
	if err := shareCertificate(slices.Concat(g.Servers, g.Sentinels)); err != nil {
		return err
	}
	for i, s := range g.Sentinels {
		if err := os.WriteFile(s.sentinelConf, []byte(g.sentinelConfig(i)), 0o600); err != nil {
			return err
		}
	}
	if err := errors.Join(each(g.Servers, (*Server).launch), g.waitReady()); err != nil {
		return err
	}
	return each(g.Sentinels, (*Server).launch)
}

// sentinelConfig returns the configuration of sentinel i. It lists the other
// sentinels because discovery would take two seconds.
func (g *Group) sentinelConfig(i int) string {
	id := func(i int) string { return fmt.Sprintf("%040x", i+1) }
	var b strings.Builder
	line := func(what string, values ...any) { fmt.Fprintln(&b, append([]any{"sentinel", what}, values...)...) }
	host := "127.0.0.1"
	if g.Servers[0].spec.HostNames {
		host = "localhost"
		line("resolve-hostnames", "yes")
		line("announce-hostnames", "yes")
		line("announce-ip", host)
	}
	at := func(s *Server) string { return host + " " + servertest.Port(s.addr) }
	line("myid", id(i))
	line("monitor", GroupName, at(g.Servers[0]), 2)
	if !g.Servers[0].spec.Defaults {
		line("down-after-milliseconds", GroupName, downAfterLong.Milliseconds())
		line("failover-timeout", GroupName, 3000) // also limits an election, so it must allow for a busy machine
	}
	line("auth-user", GroupName, sentinelUser)
	line("auth-pass", GroupName, g.Servers[0].secret)
	for _, s := range g.Servers[1:] {
		line("known-replica", GroupName, at(s))
	}
	for j, s := range g.Sentinels {
		if j != i {
			line("known-sentinel", GroupName, at(s), id(j))
		}
	}
	return b.String()
}

// roleArgs returns the redis-server arguments for the server's role in a Group.
func (s *Server) roleArgs() []string {
	switch {
	case s.sentinelConf != "":
		return []string{s.sentinelConf, "--sentinel"}
	case s.replicaOf != "":
		return s.replicationArgs()
	}
	return nil
}

func (s *Server) replicationArgs() []string {
	args := []string{
		"--user", replicaUser, "on", ">" + s.secret, "+@all",
		"--masteruser", replicaUser, "--masterauth", s.secret,
	}
	args = append(args, superuserArgs(sentinelUser, s.secret)...)
	if s.spec.HostNames {
		args = append(args, "--replica-announce-ip", "localhost")
	}
	if host, port, ok := strings.Cut(s.replicaOf, ":"); ok {
		args = append(args, "--replicaof", host, port)
	}
	return args
}

func (g *Group) kill() {
	for _, s := range slices.Concat(g.Servers, g.Sentinels) {
		if s.proc != nil {
			s.Kill()
		}
		servertest.ReleaseAddr(s.addr)
	}
}

// URL returns the group's redis+sentinel or rediss+sentinel URL.
func (g *Group) URL() string {
	var addrs []string
	for _, s := range g.Sentinels {
		addrs = append(addrs, s.addr)
	}
	u := url.URL{Scheme: "redis+sentinel", Host: strings.Join(addrs, ","), Path: "/" + GroupName}
	if g.Servers[0].spec.TLS {
		u.Scheme = "rediss+sentinel"
	}
	if password := g.Servers[0].spec.Password; password != "" {
		u.User = url.UserPassword("", password)
	}
	return u.String()
}

// Master waits until all running sentinels agree on the master, and returns it.
func (g *Group) Master() *Server {
	g.tb.Helper()
	var found *Server
	g.awaitSentinels("agreed on a master", func() bool {
		addrs := map[string]bool{}
		for _, s := range g.Sentinels {
			if s.proc.Running() {
				addr, err := s.TryDo("SENTINEL", "GET-MASTER-ADDR-BY-NAME", GroupName)
				if err != nil {
					return false
				}
				addrs[fmt.Sprint("127.0.0.1:", addr.([]any)[1])] = true
			}
		}
		i := slices.IndexFunc(g.Servers, func(s *Server) bool { return addrs[s.addr] })
		if i < 0 || len(addrs) != 1 {
			return false
		}
		found = g.Servers[i]
		return true
	})
	return found
}

// WaitFailover enables automatic failover until the sentinels have replaced the
// given master. It returns the new master once that accepts writes.
func (g *Group) WaitFailover(old *Server) *Server {
	g.tb.Helper()
	g.EnableFailover()
	defer g.setDownAfter(downAfterLong)
	return g.waitNewMaster(old, func() {})
}

// EnableFailover makes the sentinels mark a server or sentinel as down after two
// seconds without a reply, and replace a master that is down.
func (g *Group) EnableFailover() {
	g.tb.Helper()
	downAfter := downAfterShort
	if !g.disconnected.IsZero() { // Sentinel promotes no replica that was disconnected for ten times as long.
		downAfter = max(downAfter, time.Since(g.disconnected)/8)
	}
	g.disconnected = time.Time{}
	g.setDownAfter(downAfter)
}

func (g *Group) setDownAfter(d time.Duration) {
	g.tb.Helper()
	for _, s := range g.Sentinels {
		if s.proc.Running() {
			s.Do("SENTINEL", "SET", GroupName, "down-after-milliseconds", d.Milliseconds())
		}
	}
}

// waitNewMaster waits until a server other than old is the master. It calls
// trigger after each poll that still finds old.
func (g *Group) waitNewMaster(old *Server, trigger func()) *Server {
	g.tb.Helper()
	var next *Server
	g.awaitSentinels("replaced "+old.addr, func() bool {
		if next = g.Master(); next == old {
			trigger()
		}
		return next != old && next.isMaster()
	})
	return next
}

// Failover forces a failover and returns the new master. The old master keeps
// running and becomes a replica.
func (g *Group) Failover() *Server {
	g.tb.Helper()
	return g.waitNewMaster(g.Master(), func() { // repeated because Sentinel refuses it during a failover, which may then abort
		_, _ = g.Sentinels[0].TryDo("SENTINEL", "FAILOVER", GroupName)
	})
}

// Rejoin restarts s as a replica of the current master and waits until it is in
// sync. The sentinels would take ten seconds to demote a restarted master.
func (g *Group) Rejoin(s *Server) {
	g.tb.Helper()
	s.replicaOf = g.Master().addr
	s.Restart()
	g.WaitReady()
}

// DisconnectReplicas disconnects the replicas of s until Heal is called. Later
// writes to s are lost in a failover.
func (g *Group) DisconnectReplicas(s *Server) {
	g.tb.Helper()
	g.disconnected = time.Now()
	s.lockOut(replicaUser)
}

// Partition disconnects both the replicas and the sentinels from s. The
// sentinels can then replace s while it continues to serve clients.
func (g *Group) Partition(s *Server) {
	g.tb.Helper()
	s.lockOut(replicaUser)
	s.lockOut(sentinelUser)
}

// Heal undoes DisconnectReplicas and Partition. The sentinels take about ten
// seconds to demote a master that was replaced.
func (g *Group) Heal(s *Server) {
	g.tb.Helper()
	g.disconnected = time.Time{}
	s.Do("ACL", "SETUSER", replicaUser, "+@all")
	s.Do("ACL", "SETUSER", sentinelUser, "+@all")
	// A replica whose PSYNC was just refused falls back to SYNC and then never
	// acknowledges writes, so force it to reconnect.
	s.Do("CLIENT", "KILL", "USER", replicaUser)
}

func (s *Server) lockOut(user string) {
	s.tb.Helper()
	s.Do("ACL", "SETUSER", user, "-@all")
	s.Do("CLIENT", "KILL", "USER", user)
}

// WaitReady waits until every running replica is in sync and acknowledges its
// master's writes.
func (g *Group) WaitReady() {
	g.tb.Helper()
	if err := g.waitReady(); err != nil {
		g.tb.Fatal(err)
	}
}

func (g *Group) waitReady() error {
	for _, done := range []func(*Server, string) bool{(*Server).isSynced, (*Server).replicasAcknowledge} {
		err := each(g.Servers, func(s *Server) error {
			return await(s.addr+" and its replicas have the same data", func() bool {
				info, err := s.TryDo("INFO", "replication")
				if err != nil {
					return !s.proc.Running()
				}
				return done(s, info.(string))
			})
		})
		if err != nil {
			return err
		}
	}
	return nil
}

// isSynced reports whether the server is a master or has its master's data.
func (s *Server) isSynced(info string) bool {
	return strings.Contains(info, "role:master") || strings.Contains(info, "master_link_status:up")
}

// replicasAcknowledge reports whether all replicas of s acknowledge a write. A
// master that misses a replica's first ACK sends it no writes until the next
// ACK, a second later.
func (s *Server) replicasAcknowledge(info string) bool {
	c, err := s.dial()
	if err != nil {
		return false
	}
	defer c.Close()
	replicas := int64(strings.Count(info, ",state="))
	if replicas == 0 {
		return true
	}
	if _, err := c.do("PUBLISH", "redistest", "probe"); err != nil {
		return false
	}
	n, err := c.do("WAIT", replicas, 100)
	return err == nil && n == replicas
}

func (s *Server) isMaster() bool {
	info, err := s.TryDo("INFO", "replication")
	return err == nil && strings.Contains(info.(string), "role:master")
}

func (g *Group) awaitSentinels(what string, done func() bool) {
	g.tb.Helper()
	if err := await("the sentinels have "+what, done); err != nil {
		for _, s := range g.Sentinels {
			g.tb.Logf("sentinel %s:\n%s", s.addr, s.proc.Log())
		}
		g.tb.Fatal(err)
	}
}
