package integration

import (
	"cmp"
	"context"
	"errors"
	"net"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
	"github.com/holdfast-go/holdfast/store/redisstore"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/testhook"
)

// finding returns the first finding of a check, or the zero value.
func (e *testEnv) finding(store *redisstore.Store, check string) driver.Finding {
	e.Helper()
	found, err := store.Diagnose(e.Context())
	if err != nil {
		e.Fatal(err)
	}
	i := slices.IndexFunc(found, func(f driver.Finding) bool { return f.Check == check })
	if i < 0 {
		return driver.Finding{}
	}
	return found[i]
}

// TestDoctor checks that Diagnose reports each server setting or state that can lose or
// refuse locks, and that the suggested commands fix it.
func TestDoctor(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		args     string
		cause    func(e *testEnv)
		check    string
		want     driver.Severity
		text     string
		persists bool // no suggested command clears the finding
	}{
		"allkeys-lru":      {args: "--maxmemory 100mb --maxmemory-policy allkeys-lru", check: "eviction", want: driver.Critical, text: "is allkeys-lru, with maxmemory 100 MB"},
		"volatile-ttl":     {args: "--maxmemory 100mb --maxmemory-policy volatile-ttl", check: "eviction", want: driver.Critical, text: "is volatile-ttl"},
		"evicted":          {args: "--maxmemory 3mb --maxmemory-policy allkeys-lru", cause: causeEviction, check: "eviction", want: driver.Critical, text: "; it has evicted "},
		"policy-alone":     {args: "--maxmemory-policy volatile-lru", check: "eviction", want: driver.Warning, text: "no effect while maxmemory is 0"},
		"nearly-full":      {args: "--maxmemory 3mb", cause: fillMemory, check: "memory", want: driver.Warning, text: "of 3 MB used"},
		"full":             {args: "--maxmemory 500kb", check: "memory", want: driver.Critical, text: "of 500 kB used"},
		"nothing-on-disk":  {check: "persistence", want: driver.Warning, text: "nothing is written to disk"},
		"snapshots":        {cause: func(e *testEnv) { e.Do("CONFIG", "SET", "save", "3600 1") }, check: "persistence", want: driver.Warning, text: "since the last snapshot"},
		"no-fsync":         {args: "--appendonly yes --appendfsync no", check: "persistence", want: driver.Warning, text: "appendfsync is no"},
		"too-few-replicas": {args: "--min-replicas-to-write 1", check: "replicas", want: driver.Critical, text: "min-replicas-to-write is 1, but the master has no healthy replica"},
		"idle":             {args: "--timeout 20", check: "timeout", want: driver.Warning, text: "idle for 20 s"},
		"connections":      {args: "--maxclients 100", cause: openManyConnections, check: "connections", want: driver.Warning, text: "of 100 connections"},
		"flushed":          {cause: func(e *testEnv) { e.Do("FLUSHALL") }, check: "flushes", want: driver.Warning, text: "FLUSHALL 1 time", persists: true},
		"stalled":          {cause: func(e *testEnv) { e.Do("DEBUG", "SLEEP", "1.1") }, check: "slow-log", want: driver.Warning, text: "DEBUG took ", persists: true},
		"failed-save":      {cause: func(e *testEnv) { redistest.FailToSave(e.T, e.Server) }, check: "disk", want: driver.Critical, text: "the last snapshot failed", persists: true},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			e := newEnv(t, redistest.Start(t, redistest.Spec{Args: strings.Fields(c.args)}), redisstore.HashLayout)
			store := e.newStore()
			if c.cause != nil {
				if f := e.finding(store, c.check); f.Severity == c.want && strings.Contains(f.Found, c.text) {
					t.Errorf("reported before the problem was caused: %+v", f)
				}
				c.cause(e)
			}
			f := e.finding(store, c.check)
			if f.Severity != c.want || !strings.Contains(f.Found, c.text) || f.Risk == "" || f.Remedy == "" {
				t.Fatalf("finding = %+v, want %v and %q, with risk and remedy", f, c.want, c.text)
			}
			if c.persists {
				return
			}
			e.applyRemedy(f)
			testutil.Eventually(e, "the finding is cleared", func() bool {
				f = e.finding(store, c.check)
				return f.Severity == 0 || f.Severity == driver.Fine
			})
		})
	}
}

// applyRemedy runs the redis-cli commands that a finding suggests.
func (e *testEnv) applyRemedy(f driver.Finding) {
	e.Helper()
	for _, setting := range f.Settings {
		if setting.Where == "redis-cli" {
			e.Do(commandArgs(setting.Line)...)
		}
	}
}

func fillMemory(e *testEnv) {
	testutil.Eventually(e, "memory is nearly full", func() bool {
		e.Do("SET", "filler:"+time.Now().String(), strings.Repeat("x", 50_000))
		_, text, _ := strings.Cut(e.Do("INFO", "memory").(string), "used_memory:")
		text, _, _ = strings.Cut(text, "\r\n")
		return len(text) >= 7 && text >= "2900000"
	})
}

func causeEviction(e *testEnv) {
	testutil.Eventually(e, "the server evicts a key", func() bool {
		e.Do("SET", "filler:"+time.Now().String(), strings.Repeat("x", 50_000))
		return !strings.Contains(e.Do("INFO", "stats").(string), "\nevicted_keys:0\r")
	})
}

func openManyConnections(e *testEnv) {
	for range 92 {
		c, err := net.Dial("tcp", e.Addr())
		if err != nil {
			e.Fatal(err)
		}
		e.Cleanup(func() { _ = c.Close() })
	}
	testutil.Eventually(e, "all clients are connected", func() bool { return e.Clients() >= 92 })
}

// TestDoctorUnauthenticated checks that Diagnose returns only an error if the server
// requires a password.
func TestDoctorUnauthenticated(t *testing.T) {
	t.Parallel()
	rdb, o, err := testhook.Connect("redis://" + redistest.Start(t, redistest.Spec{Password: "right"}).Addr() + "?timeout=20s")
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
	if len(found) > 0 || !errors.Is(err, driver.ErrRefused) || !strings.Contains(err.Error(), "set the Redis client's Password") {
		t.Errorf("Diagnose = %+v, %v; want ErrRefused and no findings", found, err)
	}
}

// TestDoctorReplicas checks the warnings for a min-replicas-to-write that is too low or
// too high.
func TestDoctorReplicas(t *testing.T) {
	t.Parallel()
	e := newEnv(t, redistest.Start(t, redistest.Spec{Args: strings.Fields("--repl-diskless-sync-delay 0")}), redisstore.HashLayout)
	store := e.newStore()
	if f := e.finding(store, "replicas"); f.Severity != driver.Fine {
		t.Errorf("without replicas: %+v", f)
	}
	host, port, _ := net.SplitHostPort(e.Addr())
	for range 2 {
		r := redistest.Start(t, redistest.Spec{})
		r.Do("REPLICAOF", host, port)
	}
	testutil.Eventually(e, "both replicas are online", func() bool {
		return strings.Count(e.Do("INFO", "replication").(string), "state=online") == 2
	})
	f := e.finding(store, "replicas")
	if f.Severity != driver.Warning || !strings.Contains(f.Risk, "partitioned from its replicas") {
		t.Errorf("with no replica required: %+v, want a warning about an isolated master", f)
	}
	e.applyRemedy(f)
	if f := e.finding(store, "replicas"); f.Severity != driver.Fine || f.Found != "2 of 2 are healthy" {
		t.Errorf("with one of two replicas required: %+v, want Fine", f)
	}
	e.Do("CONFIG", "SET", "min-replicas-to-write", 2)
	if f := e.finding(store, "replicas"); f.Severity != driver.Warning || !strings.Contains(f.Risk, "If one replica stops") {
		t.Errorf("with both replicas required: %+v, want a warning", f)
	}
}

// Each remedy is applied only to the server that its finding names.
func TestDoctorNamesReplicasWithUnsafeSettings(t *testing.T) {
	t.Parallel()
	g := redistest.StartGroup(t, redistest.Spec{})
	master, cache := g.Servers[0], g.Servers[2]
	cache.Do("CONFIG", "SET", "maxmemory-policy", "allkeys-lru")
	cache.Do("CONFIG", "SET", "maxmemory", "100mb")
	warnings := func(url string) map[string]driver.Finding {
		found, err := openURL(t, url).Diagnose(t.Context())
		servertest.Check(t, err)
		byPlace := map[string]driver.Finding{}
		for _, f := range found {
			if f.Severity >= driver.Warning && slices.Contains([]string{"eviction", "persistence", "replicas"}, f.Check) {
				byPlace[f.Check+" "+cmp.Or(f.Node, master.Addr())] = f
			}
		}
		return byPlace
	}
	if found := warnings(g.URL()); len(found) != 4 || found["eviction "+cache.Addr()].Severity != driver.Warning {
		t.Errorf("with sentinels: %+v, want one eviction and three times persistence", found)
	}
	found := warnings(master.URL())
	for _, s := range g.Servers {
		for place, f := range found {
			if !strings.Contains(f.Remedy, "on every server") {
				t.Errorf("%s: the remedy is %q", place, f.Remedy)
			}
			if strings.HasSuffix(place, " "+s.Addr()) {
				newEnv(t, s, redisstore.HashLayout).applyRemedy(f)
			}
		}
	}
	if left := warnings(master.URL()); len(found) != 7 || len(left) > 0 {
		t.Errorf("of %d warnings, these are left: %+v; want none of 7", len(found), left)
	}

	master.Do("ACL", "SETUSER", "default", "-wait")
	f := worstFindings(t, master.URL())["confirmation"]
	if len(f.Settings) != 1 || f.Settings[0].Line != "ACL SETUSER default +wait" {
		t.Errorf("without WAIT: %+v, want only the permission", f)
	}
	cache.Do("ACL", "SETUSER", "default", "-info")
	checkFinding(t, worstFindings(t, master.URL()), "replica-settings", driver.Unchecked, cache.Addr())
}

func TestDoctorRequiresSortedSetsWhereKeysAreEvicted(t *testing.T) {
	t.Parallel()
	e := newEvictingEnv(t)
	e.Do("ACL", "SETUSER", "default", "-zadd")
	checkFinding(t, worstFindings(t, e.URL()), "rights", driver.Critical, "lacks +zadd")
}

// TestDoctorFailoverReadiness checks the findings about the replicas' clocks, and about
// whether enough replicas can confirm a grant.
func TestDoctorFailoverReadiness(t *testing.T) {
	t.Parallel()
	g := redistest.StartGroup(t, redistest.Spec{Clock: true})
	g.Servers[1].Skew(time.Minute)
	g.Servers[2].Skew(-time.Hour)
	find := func(replicas string) (lines []string) {
		rdb, o, err := testhook.Connect(g.Servers[0].URL() + "?timeout=20s&" + replicas)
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
		"replicas=0": "warning: locks are granted before they are replicated",
		"replicas=1": "fine: 1 of 2 replicas must acknowledge each lock",
		"replicas=2": "warning: the store requires replicas=2, and the master has no spare replica",
		"replicas=3": "critical: the store requires replicas=3, but the master has 2 healthy replicas",
	} {
		wantLines := []string{want, ahead, behind}
		slices.Sort(wantLines)
		if got := find(replicas); !slices.Equal(got, wantLines) {
			t.Errorf("%s: got\n%s\nwant\n%s", replicas, strings.Join(got, "\n"), strings.Join(wantLines, "\n"))
		}
	}
	g.Servers[1].Skew(-time.Minute)
	g.Servers[2].Skew(time.Hour)
	if got := find("replicas=1"); len(got) != 2 || !strings.HasPrefix(got[1], "fine: within ") {
		t.Errorf("with synchronized clocks: %s, want no warning", got)
	}
}

// TestDoctorClock checks that server clock skew is reported in both directions.
func TestDoctorClock(t *testing.T) {
	t.Parallel()
	e := newEnv(t, redistest.Start(t, redistest.Spec{Clock: true}), redisstore.HashLayout)
	store := e.newStore()
	for _, c := range []struct {
		step time.Duration
		want driver.Severity
		text string
	}{{0, driver.Fine, ""}, {time.Hour, driver.Warning, "1h0m0s ahead of"}, {-2 * time.Hour, driver.Warning, "1h0m0s behind"}} {
		e.Skew(c.step)
		if f := e.finding(store, "clock"); f.Severity != c.want || !strings.Contains(f.Found, c.text) {
			t.Errorf("after a clock step of %v: %+v, want %v and %q", c.step, f, c.want, c.text)
		}
	}
}

// TestDoctorSlowLog checks that Diagnose recognizes the store's scripts in the slow log,
// including an acquire script that is generated for one server.
func TestDoctorSlowLog(t *testing.T) {
	t.Parallel()
	e := newEnv(t, redistest.Start(t, redistest.Spec{}), redisstore.HashLayout)
	acquire := func(store *redisstore.Store, name string) {
		t.Helper()
		if _, err := store.Try(t.Context(), driver.Request{Name: name, Kind: driver.Mutex, Owner: holdfastOwner, TTL: time.Minute}); err != nil {
			t.Fatal(err)
		}
	}
	for _, role := range []string{"standalone", "a replica"} {
		store := e.newStore()
		acquire(store, "first "+role) // completes the handshake
		e.Do("CONFIG", "SET", "slowlog-log-slower-than", 0)
		acquire(store, "next "+role)
		e.Do("CONFIG", "SET", "slowlog-log-slower-than", -1)
		if f := e.finding(store, "slow-log"); !strings.HasPrefix(f.Found, "the slowest lock script took ") {
			t.Errorf("server that was %s: %+v, want a finding about a lock script", role, f)
		}
		redistest.Demote(t, e.Server)
		e.Do("REPLICAOF", "no", "one")
		e.Do("SLOWLOG", "RESET")
	}
}

// TestDoctorBusy checks that Diagnose returns a BUSY reply as an error. It must not take
// the reply as evidence that a permission is missing or granted.
func TestDoctorBusy(t *testing.T) {
	t.Parallel()
	e := newEnv(t, redistest.Start(t, redistest.Spec{}), redisstore.HashLayout)
	redistest.KeepBusy(t, e.Server)
	if found, err := e.newStore().Diagnose(t.Context()); err == nil || !strings.Contains(err.Error(), "BUSY") {
		t.Errorf("Diagnose = %+v, %v; want the BUSY error", found, err)
	}
}

// TestDoctorUnreachable checks that Diagnose fails, and does not hang, if the server is
// frozen or dead.
func TestDoctorUnreachable(t *testing.T) {
	t.Parallel()
	e := newEnv(t, redistest.Start(t, redistest.Spec{}), redisstore.HashLayout)
	rdb := redis.NewClient(&redis.Options{Addr: e.Addr(), MaxRetries: -1, DialerRetries: 1})
	defer rdb.Close()
	o := &redisstore.Options{}
	o.Client.Timeout = 200 * time.Millisecond
	store, err := redisstore.NewStore(rdb, o)
	if err != nil {
		t.Fatal(err)
	}
	defer store.Close(context.Background())
	e.Freeze()
	if _, err := store.Diagnose(t.Context()); err == nil {
		t.Error("Diagnose succeeded on a frozen server")
	}
	e.Thaw()
	e.Kill()
	if _, err := store.Diagnose(t.Context()); err == nil {
		t.Error("Diagnose succeeded on a dead server")
	}
}

// TestDoctorPermissions checks that Diagnose names each documented permission that is
// missing.
func TestDoctorPermissions(t *testing.T) {
	t.Parallel()
	s := redistest.Start(t, redistest.Spec{})
	userURL := func(s *redistest.Server, perms []string) string {
		_, address := newUser(t, s, perms)
		return address
	}
	withReplicas := aclProfile{"replicas", "replicas=1"}
	if got := diagnosisText(t, withReplicas, userURL(s, hashProfile.permissions(t))); !slices.Contains(strings.Fields(got), "+wait") {
		t.Errorf("replicas=1 without +wait: %s", got)
	}
	for p, table := range failuresWithout {
		perms := p.permissions(t)
		if got := diagnosisText(t, p, userURL(s, perms)); strings.Contains(got, "lacks") || strings.Contains(got, "SETUSER") {
			t.Errorf("%s: with all permissions: %s", p.name, got)
		}
		if got := diagnosisText(t, p, userURL(s, append(slices.Clone(perms), doctorPermissions(t)...))); strings.Contains(got, "cannot check") {
			t.Errorf("%s: with the extra permissions for doctor: %s", p.name, got)
		}
		for perm := range table {
			if perm == "+hset" {
				continue // cannot be tested without a write; the probe lock of Client.Diagnose covers it
			}
			rest := slices.DeleteFunc(slices.Clone(perms), func(r string) bool { return r == perm })
			if got := diagnosisText(t, p, userURL(s, rest)); !slices.Contains(strings.Fields(got), perm) {
				t.Errorf("%s without %s: %s", p.name, perm, got)
			}
		}
	}
}

// TestDoctorClusterPermissions is like TestDoctorPermissions for the extra permissions
// of a cluster.
func TestDoctorClusterPermissions(t *testing.T) {
	t.Parallel()
	c, perms := redistest.SharedCluster(t), append(hashProfile.permissions(t), clusterPermissions(t)...)
	_, address := newClusterUser(t, c, perms)
	if got := diagnosisText(t, hashProfile, address); strings.Contains(got, "lacks") {
		t.Errorf("with all permissions: %s", got)
	}
	for _, perm := range clusterPermissions(t) {
		if perm == "+cluster|slots" {
			continue // the client cannot find the nodes without it
		}
		_, address := newClusterUser(t, c, slices.DeleteFunc(slices.Clone(perms), func(r string) bool { return r == perm }))
		if got := diagnosisText(t, hashProfile, address); !slices.Contains(strings.Fields(got), perm) {
			t.Errorf("without %s: %s", perm, got)
		}
	}
}

// doctorPermissions returns the extra permissions that docs/stores/redis.md lists for the
// doctor command.
func doctorPermissions(t *testing.T) []string {
	t.Helper()
	return redistest.Permissions(t, redisPage, "doctor")
}

// diagnosisText returns all findings and suggested settings for the user in a URL.
func diagnosisText(t *testing.T, p aclProfile, address string) string {
	t.Helper()
	rdb, o, err := testhook.Connect(address + "?timeout=20s&prefix=app:&" + p.parameters)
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
		for _, setting := range f.Settings {
			text.WriteString(setting.Line + "\n")
		}
	}
	return text.String()
}
