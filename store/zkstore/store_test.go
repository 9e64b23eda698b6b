package zkstore

import (
	"errors"
	"fmt"
	"path"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/go-zookeeper/zk"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/zktest"
)

func TestStoredFormat(t *testing.T) {
	p := newPlace(t)
	s, r := openStore(t, p.url), request("a/b 100%é🔒")
	s.Attach(driver.ClientInfo{Host: "web", PID: 7, Program: "job", Label: "blue"}, func(driver.Event) {})
	r.Owner, r.AtLeast = "client:1", time.Minute
	h := grant(t, s, r)
	check(t, s.Break(t.Context(), h.Name, h.Owner, h.Token, false))
	const dir, holder = "a%2Fb 100%25é%F0%9F%94%92", `{"host":"web","pid":7,"program":"job","label":"blue"`
	var got []string
	for _, node := range p.children(dir) {
		data, stat, err := p.Get(path.Join(p.root, dir, node))
		check(t, err)
		got = append(got, fmt.Sprintf("%s ephemeral=%v token=%v %s", node, stat.EphemeralOwner != 0, stat.Czxid == h.Token, data))
	}
	want := []string{
		"_c_client:1-lock-0000000000 ephemeral=true token=true __REVOKE__",
		"_c_client:1-__lock__0000000001 ephemeral=true token=true " + holder + "}",
		fmt.Sprintf(`_c_client:1-rest-lock-2147483647 ephemeral=false token=false %s,"token":%d,"rest_ms":60002}`, holder, h.Token),
	}
	if !slices.Equal(got, want) {
		t.Errorf("the nodes are\n%q, want\n%q", got, want)
	}
}

func TestForeignHolder(t *testing.T) {
	p := newPlace(t)
	c := openClient(t, p.url)
	check(t, zk.NewLock(p.Conn, p.root+"/k", openACL).Lock())
	wantError(t, errOf(c.mutex("k").TryLock(t.Context())), holdfast.ErrHeld, "")
	hs, err := c.Holders(t.Context())
	if err != nil || len(hs) != 1 || !hs[0].Foreign || hs[0].Key != p.root+"/k" {
		t.Fatalf("Holders returned %+v, %v", hs, err)
	}
	check(t, c.Revoke(t.Context(), hs[0], &holdfast.RevokeOptions{Now: true}))
	c.lock("k")
}

func TestDataOfLockedNodeIsKept(t *testing.T) {
	p := newPlace(t)
	s := openStore(t, p.url)
	h := grant(t, s, request("k"))
	check(t, errOf(p.Create(p.root+"/k/child", nil, 0, openACL))) // keeps the container
	check(t, errOf(p.Set(p.root+"/k", []byte("data"), -1)))
	for range 3 {
		release(t, s, h)
		h = grant(t, s, request("k"))
	}
	if data, _, err := p.Get(p.root + "/k"); string(data) != "data" {
		t.Errorf("Get returned %q, %v", data, err)
	}
}

func TestAtLeastOutlivesSession(t *testing.T) {
	p := newPlace(t)
	link, url := p.link()
	a, b, r := openStore(t, url), openStore(t, p.url), request("k")
	r.AtLeast = long
	h := grant(t, a, r)
	link.Refuse()
	p.endSession(a)
	p.awaitChildren("k", 1)
	foreign := zk.NewLock(p.Conn, p.root+"/k", openACL)
	check(t, start(t, foreign.Lock)())
	check(t, foreign.Unlock())
	next := request("k")
	seen := busy(t, b, next)
	if !seen.Resting || seen.Owner != h.Owner || seen.Left < long/2 {
		t.Errorf("Try returned %+v", *seen)
	}
	result := start(t, func() error { return b.Wait(t.Context(), next, seen) })
	check(t, b.Break(t.Context(), "k", h.Owner, h.Token, true))
	check(t, result())
	grant(t, b, next)
}

func TestExpiredMarkersAreSwept(t *testing.T) {
	p := newPlace(t)
	s := openStore(t, p.url)
	for name, rest := range map[string]time.Duration{"expired": 50 * time.Millisecond, "live": long} {
		h := grant(t, s, request(name))
		h.Rest = rest
		release(t, s, h)
	}
	testutil.Eventually(t, "the marker is swept", func() bool {
		job, r := openStore(t, p.url), request("other")
		r.AtLeast = long
		release(t, job, grant(t, job, r))
		check(t, job.Close(t.Context()))
		return len(p.children("expired")) == 0
	})
	busy(t, s, request("live"))
}

func TestIdleParentsAreDeleted(t *testing.T) {
	p := newPlace(t)
	s := openStore(t, p.url)
	check(t, s.Init(t.Context(), driver.InitOptions{}))
	check(t, errOf(p.Create(p.root+"/foreign", nil, 0, openACL)))
	release(t, s, grant(t, s, request("foreign")))
	old := grant(t, s, request("k"))
	release(t, s, old)
	s.deleteIdleParents(current(s), time.Now().Add(parentIdleTime))
	if got := p.children(""); !slices.Equal(got, []string{"foreign"}) {
		t.Errorf("the nodes %q are left", got)
	}
	if h := grant(t, s, request("k")); h.Token <= old.Token {
		t.Errorf("token %d follows %d", h.Token, old.Token)
	}
}

func TestRenewalIsOneRequestPerSession(t *testing.T) {
	link, url := newPlace(t).link()
	s := openStore(t, url)
	holds := make([]driver.Hold, testutil.Rounds(t, 300, 10_000))
	forEach(len(holds), func(i int) {
		g, err := s.Try(t.Context(), request(strconv.Itoa(i)))
		if holds[i] = g.Hold; err != nil {
			t.Error(err)
		}
	})
	check(t, renew(s, holds...))
	link.ClearHistory()
	check(t, renew(s, holds...))
	if sent := link.Requests(""); len(sent) > 1+len(holds)/3000 || len(sent[0]) > 200 {
		t.Errorf("the renewal took %d requests", len(sent))
	}
	if hs, err := s.Inspect(t.Context(), ""); len(hs) != len(holds) {
		t.Errorf("Inspect returned %d holds, %v", len(hs), err)
	}
}

// Concurrent requests share transactions, some of which fail.
func TestTokensGrowInGrantOrder(t *testing.T) {
	s := openStore(t, zktest.Shared(t).URL(t))
	var last [4]atomic.Int64
	forEach(200, func(i int) {
		r := request(strconv.Itoa(i % len(last)))
		g, err := s.Try(t.Context(), r)
		for b := new(driver.Busy); errors.As(err, &b) && s.Wait(t.Context(), r, b) == nil; {
			g, err = s.Try(t.Context(), r)
		}
		if before := last[i%len(last)].Swap(g.First); err != nil || g.First <= before {
			t.Errorf("Try returned token %d, %v after token %d", g.First, err, before)
		}
		if _, err := s.Release(t.Context(), g.Hold); err != nil {
			t.Error(err)
		}
	})
}

func TestMeasuredLimitReachesTheFunctionGivenToPace(t *testing.T) {
	s := openStore(t, zktest.Shared(t).URL(t))
	var limits atomic.Int64
	s.Pace(func(int) { limits.Add(1) })
	unmeasured := limits.Load()
	check(t, s.Ping(t.Context()))
	if limits.Load() == unmeasured {
		t.Error("the store has connected, but has set no limit from that connection")
	}
}

func TestACL(t *testing.T) {
	p := newPlace(t)
	alice := openStore(t, withUser(p.url, "alice:secret"))
	grant(t, alice, request("k"))
	wantFinding(t, alice, "acl", driver.Fine)
	wantError(t, errOf(p.Create(p.root+"/k/x", nil, 0, openACL)), zk.ErrNoAuth, "")
	wantError(t, openStore(t, p.url).Ping(t.Context()), driver.ErrRefused, "give a user")
	err := openStore(t, withUser(p.url, "alice:hunter2")).Ping(t.Context())
	if wantError(t, err, driver.ErrRefused, "check the password"); strings.Contains(err.Error(), "hunter2") {
		t.Errorf("the error shows the password: %v", err)
	}

	as := func(user string) *Store { return openStore(t, withUser(p.url, user+":secret")) }
	allow := func(perms int32, user string) []zk.ACL { return zk.DigestACL(perms, user, "secret") }
	setACL := func(acls ...[]zk.ACL) { check(t, errOf(current(alice).SetACL(p.root, slices.Concat(acls...), -1))) }
	setACL(allow(zk.PermAll, "alice"), allow(zk.PermAll, "bob"), allow(zk.PermRead, "reader"))
	grant(t, as("bob"), request("shared"))
	busy(t, alice, request("shared"))
	check(t, errOf(as("reader").Inspect(t.Context(), "shared")))
	wantError(t, errOf(as("reader").Try(t.Context(), request("new"))), driver.ErrRefused, "cdrwa")
	put(t, as("bob"), "shared", 1, long)
	if v := get(t, as("reader"), "shared"); v.Version != 1 {
		t.Errorf("a reader got the value %+v", v)
	}
	wantError(t, errOf(as("reader").Put(t.Context(), overwrite("shared", 2, 0))), driver.ErrRefused, "cdrwa")
	setACL(openACL)
	wantFinding(t, alice, "acl", driver.Warning)
	setACL(allow(zk.PermAll&^zk.PermAdmin, "bob"))
	bob := as("bob")
	release(t, bob, grant(t, bob, request("new")))
}

func wantFinding(t *testing.T, s *Store, name string, severity driver.Severity) {
	t.Helper()
	findings, err := s.Diagnose(t.Context())
	if !slices.ContainsFunc(findings, func(f driver.Finding) bool { return f.Check == name && f.Severity == severity }) {
		t.Errorf("Diagnose returned %+v, %v; want %s to be %v", findings, err, name, severity)
	}
}

func TestInspectionCreatesNothing(t *testing.T) {
	p := newPlace(t)
	c := openClient(t, p.url)
	check(t, errOf(c.Holders(t.Context())))
	check(t, errOf(c.HoldersOf(t.Context(), "k")))
	check(t, errOf(c.Diagnose(t.Context())))
	if found, _, err := p.Exists(p.root); found || err != nil {
		t.Errorf("Exists returned %v, %v", found, err)
	}
	wantFinding(t, c.store, "ensemble", driver.Fine)
	wantFinding(t, c.store, "probe", driver.Fine)
}

func TestSequenceNearOverflowIsRefused(t *testing.T) {
	s := openStore(t, zktest.Shared(t).URL(t))
	h := grant(t, s, request("k"))
	e := &entry{entryKey: entryKey{s.lockPath("k"), h.Owner}, ticket: ticket{twin: "_c_a:1-__lock__2000000001"}}
	wantError(t, current(s).checkFront(e, driver.Request{}), driver.ErrRefused, "used up")
}

func TestUsersShareTheAncestorsOfTheirPaths(t *testing.T) {
	p := newPlace(t)
	grant(t, openStore(t, withUser(p.url, "alice:secret")+"/apps/a"), request("k"))
	grant(t, openStore(t, withUser(p.url, "bob:secret")+"/apps/b"), request("k"))
	wantFinding(t, openStore(t, withUser(p.url, "alice:secret")+"/apps/a/x/y"), "probe", driver.Fine)
	wantFinding(t, openStore(t, withUser(p.url, "bob:secret")+"/apps/a/x/y"), "probe", driver.Critical)
	wantError(t, p.Delete(p.root+"/apps/a", -1), zk.ErrNoAuth, "")
	wantError(t, errOf(p.Create(p.root+"/apps/a/x", nil, 0, openACL)), zk.ErrNoAuth, "")
}
