package redistest

import (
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
)

// A Group is a master with two replicas on this machine, and three sentinels that
// replace it when it dies. Servers and sentinels answer to the levers of Server,
// too; so each has a clock of its own. Call its methods from one goroutine at a
// time.
type Group struct {
	Servers   []*Server // the first begins as the master
	Sentinels []*Server

	tb testing.TB
}

// GroupName is what the sentinels of a Group call its master.
const GroupName = "mymaster"

// members is how many servers a group has, and how many sentinels.
const members = 3

// How long a master may be silent before its sentinels replace it: as a rule, and when
// a test wants that.
const (
	patient = 10 * time.Minute
	strict  = 2 * time.Second
)

// nobody is whom a master follows.
const nobody = "nobody"

// Each server lets its replicas and its sentinels in as users of their own, which
// Cut and Part turn away.
const (
	replicaUser  = "redistest-replica"
	sentinelUser = "redistest-sentinel"
)

// StartGroup runs a group for one test, with servers that a Spec describes; Password
// is also what the sentinels want from clients. Replicas have the master's data, and
// the sentinels know each other, when StartGroup returns. The master stays the master,
// however busy the machine, until Watch, Successor or Failover.
func StartGroup(tb testing.TB, spec Spec) *Group {
	tb.Helper()
	testutil.NeedCommand(tb, "redis-server")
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

// SharedGroup returns the one plain group of the test binary, as Shared does a
// server.
func SharedGroup(tb testing.TB) *Group {
	tb.Helper()
	if runtime.GOOS != "linux" {
		return StartGroup(tb, Spec{})
	}
	testutil.NeedCommand(tb, "redis-server")
	g, err := sharedGroup()
	if err != nil {
		tb.Fatal(err)
	}
	mine := &Group{tb: tb}
	for i := range members {
		server, sentinel := *g.Servers[i], *g.Sentinels[i]
		server.tb, sentinel.tb = tb, tb
		mine.Servers, mine.Sentinels = append(mine.Servers, &server), append(mine.Sentinels, &sentinel)
	}
	return mine
}

var sharedGroup = sync.OnceValues(func() (*Group, error) {
	g, dir, err := startGroup(Spec{})
	if err != nil {
		return nil, err
	}
	return g, removeLater(dir)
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
		if !errors.Is(err, errTaken) || tries == 20 {
			os.RemoveAll(dir)
			return nil, "", fmt.Errorf("redistest: %w", err)
		}
	}
}

func (g *Group) launch(spec Spec, dir string) error {
	secret := newSecret()
	for i := range 2 * members {
		s := &Server{spec: spec, dir: filepath.Join(dir, fmt.Sprint(i)), secret: secret}
		var err error
		if s.addr, err = freeAddr(); err != nil {
			return err
		}
		if err := errors.Join(os.MkdirAll(s.dir, 0o700), s.prepare()); err != nil {
			return err
		}
		switch {
		case i >= members:
			s.watches = filepath.Join(s.dir, "sentinel.conf")
			g.Sentinels = append(g.Sentinels, s)
			continue
		case i == 0:
			s.follows = nobody
		default:
			s.follows = g.Servers[0].addr
		}
		g.Servers = append(g.Servers, s)
	}
	if err := shareCertificate(slices.Concat(g.Servers, g.Sentinels)); err != nil {
		return err
	}
	for i, s := range g.Sentinels {
		if err := os.WriteFile(s.watches, []byte(g.configuration(i)), 0o600); err != nil {
			return err
		}
	}
	if err := errors.Join(each(g.Servers, (*Server).launch), g.settle()); err != nil {
		return err
	}
	return each(g.Sentinels, (*Server).launch)
}

// configuration is what sentinel i has to know, the others among it: they would
// take two seconds to find each other.
func (g *Group) configuration(i int) string {
	id := func(i int) string { return fmt.Sprintf("%040x", i+1) }
	var b strings.Builder
	line := func(what string, values ...any) { fmt.Fprintln(&b, append([]any{"sentinel", what}, values...)...) }
	at := func(s *Server) string { return strings.Replace(s.addr, ":", " ", 1) }
	line("myid", id(i))
	line("monitor", GroupName, at(g.Servers[0]), 2)
	line("down-after-milliseconds", GroupName, patient.Milliseconds())
	line("failover-timeout", GroupName, 3000) // also bounds an election, which a busy machine must not end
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

// role is how a server of a group starts, or one of its sentinels.
func (s *Server) role() []string {
	switch {
	case s.watches != "":
		return []string{s.watches, "--sentinel"}
	case s.follows != "":
		return s.replication()
	}
	return nil
}

func (s *Server) replication() []string {
	args := []string{
		"--user", replicaUser, "on", ">" + s.secret, "+@all",
		"--user", sentinelUser, "on", ">" + s.secret, "&*", "+@all",
		"--masteruser", replicaUser, "--masterauth", s.secret,
		"--repl-diskless-sync", "yes", "--repl-diskless-sync-delay", "0", "--repl-ping-replica-period", "1",
		"--repl-timeout", "1000000", // a replica takes its master for silent when its own clock steps
	}
	if host, port, ok := strings.Cut(s.follows, ":"); ok {
		args = append(args, "--replicaof", host, port)
	}
	return args
}

func (g *Group) kill() {
	for _, s := range slices.Concat(g.Servers, g.Sentinels) {
		if s.running != nil {
			s.Kill()
		}
		leaveAddr(s.addr)
	}
}

// URL is how clients find the master: redis+sentinel or rediss+sentinel.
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

// Master is the server that all sentinels that run take for the master.
func (g *Group) Master() *Server {
	g.tb.Helper()
	var found *Server
	g.until("agreed upon a master", func() bool {
		addrs := map[string]bool{}
		for _, s := range g.Sentinels {
			if s.running.runs() {
				addr, err := s.TryDo("SENTINEL", "GET-MASTER-ADDR-BY-NAME", GroupName)
				if err != nil {
					return false
				}
				addrs[fmt.Sprintf("%s:%s", addr.([]any)...)] = true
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

// Successor lets the sentinels replace a master that has been silent for two seconds,
// and returns who took its place when that takes writes.
func (g *Group) Successor(before *Server) *Server {
	g.tb.Helper()
	g.Watch()
	defer g.allowSilence(patient)
	return g.successor(before, func() {})
}

// Watch lets the sentinels miss servers and each other from now on: whoever has been
// silent for two seconds is down, and a master replaced.
func (g *Group) Watch() {
	g.tb.Helper()
	g.allowSilence(strict)
}

func (g *Group) allowSilence(d time.Duration) {
	g.tb.Helper()
	for _, s := range g.Sentinels {
		if s.running.runs() {
			s.Do("SENTINEL", "SET", GroupName, "down-after-milliseconds", d.Milliseconds())
		}
	}
}

// successor waits until another server is the master than the one before, which each
// look may help along.
func (g *Group) successor(before *Server, help func()) *Server {
	g.tb.Helper()
	var next *Server
	g.until("replaced "+before.addr, func() bool {
		if next = g.Master(); next == before {
			help()
		}
		return next != before && next.isMaster()
	})
	return next
}

// Failover replaces the master, which lives on as a replica.
func (g *Group) Failover() *Server {
	g.tb.Helper()
	return g.successor(g.Master(), func() { // refused while one is under way, which may be given up
		_, _ = g.Sentinels[0].TryDo("SENTINEL", "FAILOVER", GroupName)
	})
}

// Rejoin restarts a server as a replica of the master, whose data it gets.
// Sentinels do that too, ten seconds after it is back as a master of its own.
func (g *Group) Rejoin(s *Server) {
	g.tb.Helper()
	s.follows = g.Master().addr
	s.Restart()
	g.Settle()
}

// Cut parts a server from its replicas, which cannot come back until Heal. What it
// is told from now on is lost when another takes its place.
func (g *Group) Cut(s *Server) {
	g.tb.Helper()
	s.turnAway(replicaUser)
}

// Part is Cut, and parts the server from its sentinels as well: they replace it,
// while it goes on for those clients that still find it.
func (g *Group) Part(s *Server) {
	g.tb.Helper()
	s.turnAway(replicaUser)
	s.turnAway(sentinelUser)
}

// Heal undoes Cut and Part. Sentinels need some ten seconds to make a replica of
// a server that has been replaced.
func (g *Group) Heal(s *Server) {
	g.tb.Helper()
	s.Do("ACL", "SETUSER", replicaUser, "+@all")
	s.Do("ACL", "SETUSER", sentinelUser, "+@all")
	// A replica that was just refused PSYNC goes on with SYNC, and never confirms anything.
	s.Do("CLIENT", "KILL", "USER", replicaUser)
}

func (s *Server) turnAway(user string) {
	s.tb.Helper()
	s.Do("ACL", "SETUSER", user, "-@all")
	s.Do("CLIENT", "KILL", "USER", user)
}

// Settle waits until each server that runs has the data of its master, and each
// master hears from all its replicas.
func (g *Group) Settle() {
	g.tb.Helper()
	if err := g.settle(); err != nil {
		g.tb.Fatal(err)
	}
}

func (g *Group) settle() error {
	for _, done := range []func(*Server, string) bool{(*Server).hasData, (*Server).isHeard} {
		err := each(g.Servers, func(s *Server) error {
			return await(s.addr+" and its replicas have the same data", func() bool {
				info, err := s.TryDo("INFO", "replication")
				if err != nil {
					return !s.running.runs()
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

// hasData reports whether a server is no replica, or has its master's data.
func (s *Server) hasData(info string) bool {
	return strings.Contains(info, "role:master") || strings.Contains(info, "master_link_status:up")
}

// isHeard reports whether the replicas of a server confirm what it writes. A master
// that overhears a replica's first word tells it nothing until the next, a second
// later.
func (s *Server) isHeard(info string) bool {
	c, err := s.dial()
	if err != nil {
		return false
	}
	defer c.Close()
	replicas := int64(strings.Count(info, ",state="))
	if replicas == 0 {
		return true
	}
	if _, err := c.do("PUBLISH", "redistest", "heard"); err != nil {
		return false
	}
	n, err := c.do("WAIT", replicas, 100)
	return err == nil && n == replicas
}

func (s *Server) isMaster() bool {
	info, err := s.TryDo("INFO", "replication")
	return err == nil && strings.Contains(info.(string), "role:master")
}

func (g *Group) until(what string, done func() bool) {
	g.tb.Helper()
	if err := await("the sentinels have "+what, done); err != nil {
		g.tb.Fatal(err)
	}
}
