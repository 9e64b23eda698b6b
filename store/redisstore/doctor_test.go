package redisstore_test

import (
	"context"
	"errors"
	"net"
	"os"
	"regexp"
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

// finds is what the doctor says of one thing.
func (s *site) finds(store *redisstore.Store, check string) driver.Finding {
	s.Helper()
	found, err := store.Diagnose(s.Context())
	if err != nil {
		s.Fatal(err)
	}
	i := slices.IndexFunc(found, func(f driver.Finding) bool { return f.Check == check })
	if i < 0 {
		return driver.Finding{}
	}
	return found[i]
}

// TestDoctor: each setting and state that loses or refuses locks is found on a
// server that has it, and what the doctor says to send to the server mends it.
func TestDoctor(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		args  string
		cause func(s *site)
		check string
		want  driver.Severity
		says  string
		stays bool // no command mends it
	}{
		"allkeys-lru":     {args: "--maxmemory 100mb --maxmemory-policy allkeys-lru", check: "eviction", want: driver.Critical, says: "is allkeys-lru, at 100 MB"},
		"volatile-ttl":    {args: "--maxmemory 100mb --maxmemory-policy volatile-ttl", check: "eviction", want: driver.Critical, says: "is volatile-ttl"},
		"evicted":         {args: "--maxmemory 3mb --maxmemory-policy allkeys-lru", cause: evicting, check: "eviction", want: driver.Critical, says: "; it has evicted "},
		"policy-alone":    {args: "--maxmemory-policy volatile-lru", check: "eviction", want: driver.Warning, says: "without effect while maxmemory is 0"},
		"nearly-full":     {args: "--maxmemory 3mb", cause: nearlyFull, check: "memory", want: driver.Warning, says: "of 3 MB used"},
		"full":            {args: "--maxmemory 500kb", check: "memory", want: driver.Critical, says: "of 500 kB used"},
		"nothing-on-disk": {check: "persistence", want: driver.Warning, says: "nothing is written to disk"},
		"snapshots":       {cause: func(s *site) { s.Do("CONFIG", "SET", "save", "3600 1") }, check: "persistence", want: driver.Warning, says: "since the last snapshot"},
		"no-fsync":        {args: "--appendonly yes --appendfsync no", check: "persistence", want: driver.Warning, says: "appendfsync is no"},
		"replicas-miss":   {args: "--min-replicas-to-write 1", check: "replicas", want: driver.Critical, says: "min-replicas-to-write is 1, and no replica"},
		"idle":            {args: "--timeout 5", check: "timeout", want: driver.Warning, says: "idle for 5 s"},
		"connections":     {args: "--maxclients 100", cause: manyClients, check: "connections", want: driver.Warning, says: "of 100 connections"},
		"flushed":         {cause: func(s *site) { s.Do("FLUSHALL") }, check: "flushes", want: driver.Warning, says: "FLUSHALL 1 time", stays: true},
		"stalled":         {cause: func(s *site) { s.Do("DEBUG", "SLEEP", "1.1") }, check: "slow-log", want: driver.Warning, says: "DEBUG took ", stays: true},
		"failed-save":     {cause: func(s *site) { redisstore.FailToSave(s.T, s.Server) }, check: "disk", want: driver.Critical, says: "the last snapshot failed", stays: true},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := newSite(t, redistest.Start(t, redistest.Spec{Args: words(c.args)}), redisstore.HashLayout)
			store := s.store()
			if c.cause != nil {
				if f := s.finds(store, c.check); f.Severity == c.want && strings.Contains(f.Found, c.says) {
					t.Errorf("found before it was so: %+v", f)
				}
				c.cause(s)
			}
			f := s.finds(store, c.check)
			if f.Severity != c.want || !strings.Contains(f.Found, c.says) || f.Risk == "" || f.Remedy == "" || len(f.Settings) == 0 {
				t.Fatalf("%+v, want %v: %s, with risk, remedy and settings", f, c.want, c.says)
			}
			if c.stays {
				return
			}
			s.obey(f)
			testutil.Eventually(s, "mended", func() bool {
				f = s.finds(store, c.check)
				return f.Severity == 0 || f.Severity == driver.Fine
			})
		})
	}
}

// obey sends what a finding says to send.
func (s *site) obey(f driver.Finding) {
	s.Helper()
	for _, setting := range f.Settings {
		if setting.Where == "redis-cli" {
			s.Do(list(setting.Line)...)
		}
	}
}

func nearlyFull(s *site) {
	testutil.Eventually(s, "nearly full", func() bool {
		s.Do("SET", "filler:"+time.Now().String(), strings.Repeat("x", 50_000))
		_, text, _ := strings.Cut(s.Do("INFO", "memory").(string), "used_memory:")
		text, _, _ = strings.Cut(text, "\r\n")
		return len(text) >= 7 && text >= "2900000"
	})
}

func evicting(s *site) {
	testutil.Eventually(s, "evicting", func() bool {
		s.Do("SET", "filler:"+time.Now().String(), strings.Repeat("x", 50_000))
		return !strings.Contains(s.Do("INFO", "stats").(string), "\nevicted_keys:0\r")
	})
}

func manyClients(s *site) {
	for range 92 {
		c, err := net.Dial("tcp", s.Addr())
		if err != nil {
			s.Fatal(err)
		}
		s.Cleanup(func() { _ = c.Close() })
	}
	testutil.Eventually(s, "connected", func() bool { return s.Clients() >= 92 })
}

// TestDoctorOutside: of a server that wants a password nothing else is said.
func TestDoctorOutside(t *testing.T) {
	t.Parallel()
	rdb, o, err := redisstore.Connect("redis://" + redistest.Start(t, redistest.Spec{Password: "right"}).Addr())
	if err != nil {
		t.Fatal(err)
	}
	defer rdb.Close()
	store, err := redisstore.NewStore(rdb, o)
	if err != nil {
		t.Fatal(err)
	}
	defer store.Close(context.Background())
	found, err := store.Diagnose(t.Context())
	if len(found) > 0 || !errors.Is(err, driver.ErrRefused) || !strings.Contains(err.Error(), "wants a password") {
		t.Errorf("%+v, %v: want ErrRefused alone", found, err)
	}
}

// TestDoctorReplicas: min-replicas-to-write is wrong in both directions.
func TestDoctorReplicas(t *testing.T) {
	t.Parallel()
	s := newSite(t, redistest.Start(t, redistest.Spec{Args: words("--repl-diskless-sync-delay 0")}), redisstore.HashLayout)
	store := s.store()
	if f := s.finds(store, "replicas"); f.Severity != driver.Fine {
		t.Errorf("without replicas: %+v", f)
	}
	host, port, _ := net.SplitHostPort(s.Addr())
	for range 2 {
		r := redistest.Start(t, redistest.Spec{})
		r.Do("REPLICAOF", host, port)
	}
	testutil.Eventually(s, "replicated", func() bool {
		return strings.Count(s.Do("INFO", "replication").(string), "state=online") == 2
	})
	f := s.finds(store, "replicas")
	if f.Severity != driver.Warning || !strings.Contains(f.Risk, "cut off") {
		t.Errorf("an isolated master goes on: %+v", f)
	}
	s.obey(f)
	if f := s.finds(store, "replicas"); f.Severity != driver.Fine || !strings.HasPrefix(f.Found, "2 of 2 can be heard; ") {
		t.Errorf("one of two replicas is enough: %+v", f)
	}
	s.Do("CONFIG", "SET", "min-replicas-to-write", 2)
	if f := s.finds(store, "replicas"); f.Severity != driver.Warning || !strings.Contains(f.Risk, "When one of them stops") {
		t.Errorf("every replica is needed: %+v", f)
	}
}

// TestDoctorSuccessors: what is wrong with those who may take over is found before
// they do: their clocks, and whether enough of them can confirm a lock.
func TestDoctorSuccessors(t *testing.T) {
	t.Parallel()
	g := redistest.StartGroup(t, redistest.Spec{Clock: true})
	g.Servers[1].Skew(time.Minute)
	g.Servers[2].Skew(-time.Hour)
	find := func(replicas string) (lines []string) {
		rdb, o, err := redisstore.Connect(g.Servers[0].URL() + "?timeout=20s&" + replicas)
		if err != nil {
			t.Fatal(err)
		}
		defer rdb.Close()
		store, err := redisstore.NewStore(rdb, o)
		if err != nil {
			t.Fatal(err)
		}
		defer store.Close(context.Background())
		found, err := store.Diagnose(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		for _, f := range found {
			if f.Check == "replica-clocks" || f.Check == "confirmation" {
				lines = append(lines, f.Severity.String()+": "+f.Found)
			}
		}
		slices.Sort(lines)
		return lines
	}
	ahead := "warning: the clock of replica " + g.Servers[1].Addr() + " is 1m0s ahead of its master's"
	behind := "warning: the clock of replica " + g.Servers[2].Addr() + " is 1h0m0s behind its master's"
	for replicas, want := range map[string]string{
		"replicas=1": "fine: 1 of 2 replicas have to have a lock before it counts",
		"replicas=2": "warning: the store's URL says replicas=2, and no more can be heard",
		"replicas=3": "critical: the store's URL says replicas=3, and 2 can be heard",
	} {
		all := []string{want, ahead, behind}
		slices.Sort(all)
		if got := find(replicas); !slices.Equal(got, all) {
			t.Errorf("%s: got\n%s\nwant\n%s", replicas, strings.Join(got, "\n"), strings.Join(all, "\n"))
		}
	}
	g.Servers[1].Skew(-time.Minute)
	g.Servers[2].Skew(time.Hour)
	if got := find("replicas=1"); len(got) != 2 || !strings.HasPrefix(got[1], "fine: within ") {
		t.Errorf("with clocks together: %s", got)
	}
}

// TestDoctorClock: a server whose clock is off is found, in either direction.
func TestDoctorClock(t *testing.T) {
	t.Parallel()
	s := newSite(t, redistest.Start(t, redistest.Spec{Clock: true}), redisstore.HashLayout)
	store := s.store()
	for _, c := range []struct {
		step time.Duration
		want driver.Severity
		says string
	}{{0, driver.Fine, ""}, {time.Hour, driver.Warning, "1h0m0s ahead of"}, {-2 * time.Hour, driver.Warning, "1h0m0s behind"}} {
		s.Skew(c.step)
		if f := s.finds(store, "clock"); f.Severity != c.want || !strings.Contains(f.Found, c.says) {
			t.Errorf("after a step by %v: %+v, want %v: %s", c.step, f, c.want, c.says)
		}
	}
}

// TestDoctorSlowLog: what made the server slow is known for a script of ours, also where
// the one that takes locks is made for a server.
func TestDoctorSlowLog(t *testing.T) {
	t.Parallel()
	s := newSite(t, redistest.Start(t, redistest.Spec{}), redisstore.HashLayout)
	take := func(store *redisstore.Store, name string) {
		t.Helper()
		if _, err := store.Try(t.Context(), driver.Request{Name: name, Kind: driver.Mutex, Owner: ours, TTL: time.Minute}); err != nil {
			t.Fatal(err)
		}
	}
	for _, was := range []string{"alone", "a replica"} {
		store := s.store()
		take(store, "first "+was) // it knows the server then
		s.Do("CONFIG", "SET", "slowlog-log-slower-than", 0)
		take(store, "next "+was)
		s.Do("CONFIG", "SET", "slowlog-log-slower-than", -1)
		if f := s.finds(store, "slow-log"); !strings.HasPrefix(f.Found, "the slowest script of a lock took ") {
			t.Errorf("of a server that was %s: %+v", was, f)
		}
		redisstore.Demote(t, s.Server)
		s.Do("REPLICAOF", "no", "one")
		s.Do("SLOWLOG", "RESET")
	}
}

// TestDoctorBusy: a server that declines all but the end of a script is not taken for one
// that refuses this user INFO, nor for one where all rights are as they should be.
func TestDoctorBusy(t *testing.T) {
	t.Parallel()
	s := newSite(t, redistest.Start(t, redistest.Spec{}), redisstore.HashLayout)
	redisstore.KeepBusy(t, s.Server)
	if found, err := s.store().Diagnose(t.Context()); err == nil || !strings.Contains(err.Error(), "BUSY") {
		t.Errorf("%v and %+v, want what the server says", err, found)
	}
}

// TestDoctorSilent: a server that does not answer is an error, in time.
func TestDoctorSilent(t *testing.T) {
	t.Parallel()
	s := newSite(t, redistest.Start(t, redistest.Spec{}), redisstore.HashLayout)
	rdb := redis.NewClient(&redis.Options{Addr: s.Addr(), MaxRetries: -1, DialerRetries: 1})
	defer rdb.Close()
	o := &redisstore.Options{}
	o.Client.Timeout = 200 * time.Millisecond
	store, err := redisstore.NewStore(rdb, o)
	if err != nil {
		t.Fatal(err)
	}
	defer store.Close(context.Background())
	s.Stop()
	if _, err := store.Diagnose(t.Context()); err == nil {
		t.Error("a stopped server was diagnosed")
	}
	s.Cont()
	s.Kill()
	if _, err := store.Diagnose(t.Context()); err == nil {
		t.Error("a dead server was diagnosed")
	}
}

// TestDoctorRights: of each right that docs/stores/redis.md lists the doctor says that it
// is lacking, if it is, and how to grant it.
func TestDoctorRights(t *testing.T) {
	t.Parallel()
	s := redistest.Start(t, redistest.Spec{})
	as := func(s *redistest.Server, rights []string) string {
		_, address := newUser(t, s, rights)
		return address
	}
	waits := part{"replicas", "replicas=1"}
	if got := told(t, waits, as(s, inHashes.rights(t))); !slices.Contains(words(got), "+wait") {
		t.Errorf("replicas=1 without +wait: %s", got)
	}
	for p, table := range missing {
		rights := p.rights(t)
		if got := told(t, p, as(s, rights)); strings.Contains(got, "lacks") || strings.Contains(got, "SETUSER") {
			t.Errorf("%s: with all rights: %s", p.name, got)
		}
		if got := told(t, p, as(s, append(slices.Clone(rights), toLook(t)...))); strings.Contains(got, "cannot check") {
			t.Errorf("%s: with the rights of the doctor: %s", p.name, got)
		}
		for right := range table {
			if right == "+hset" {
				continue // cannot be tried without a trace; the core's probe needs it
			}
			rest := slices.DeleteFunc(slices.Clone(rights), func(r string) bool { return r == right })
			if got := told(t, p, as(s, rest)); !slices.Contains(words(got), right) {
				t.Errorf("%s without %s: %s", p.name, right, got)
			}
		}
	}
}

// TestDoctorClusterRights does so for what a cluster asks for in addition, without
// which a client finds its nodes.
func TestDoctorClusterRights(t *testing.T) {
	t.Parallel()
	c, rights := redistest.SharedCluster(t), append(inHashes.rights(t), clusterRights(t)...)
	_, address := newMember(t, c, rights)
	if got := told(t, inHashes, address); strings.Contains(got, "lacks") {
		t.Errorf("with all rights: %s", got)
	}
	for _, right := range clusterRights(t) {
		if right == "+cluster|slots" {
			continue // nobody finds the nodes without
		}
		_, address := newMember(t, c, slices.DeleteFunc(slices.Clone(rights), func(r string) bool { return r == right }))
		if got := told(t, inHashes, address); !slices.Contains(words(got), right) {
			t.Errorf("without %s: %s", right, got)
		}
	}
}

// toLook is what docs/doctor.md grants to the doctor beyond the rights of
// programs.
func toLook(t *testing.T) []string {
	t.Helper()
	doc, err := os.ReadFile("../../docs/doctor.md")
	if err != nil {
		t.Fatal(err)
	}
	more := regexp.MustCompile("has the same rights and `(.*?)`").FindSubmatch(doc)
	if more == nil {
		t.Fatal("docs/doctor.md does not say what the doctor needs")
	}
	return words(string(more[1]))
}

// told is all that the doctor says to the user in a URL.
func told(t *testing.T, p part, address string) string {
	t.Helper()
	rdb, o, err := redisstore.Connect(address + "?timeout=20s&prefix=app:&" + p.parameters)
	if err != nil {
		t.Fatal(err)
	}
	defer rdb.Close()
	store, err := redisstore.NewStore(rdb, o)
	if err != nil {
		t.Fatal(err)
	}
	defer store.Close(context.Background())
	found, err := store.Diagnose(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	var text strings.Builder
	for _, f := range found {
		text.WriteString(f.Found + "\n")
		for _, x := range f.Settings {
			text.WriteString(x.Line + "\n")
		}
	}
	return text.String()
}
