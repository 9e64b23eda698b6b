package integration

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
	"github.com/holdfast-go/holdfast/store/internal/storetest"
)

// Names that were used once leave only the mark, which keeps their tokens growing even if
// the clock is then set back.
func TestIdleNamesLeaveNoKeys(t *testing.T) {
	onNewServer(t, adjustableClock, func(e *testEnv) {
		c := e.open()
		var last int64
		for i := range 20 {
			l := e.lock(c, fmt.Sprint(i), &holdfast.MutexOptions{TTL: []time.Duration{0, time.Hour}[i%2]})
			if i%4 == 0 {
				if err := l.Extend(e.Context(), 2*time.Hour); err != nil {
					e.Fatal(err)
				}
			}
			if err := storetest.Unlock(l); err != nil {
				e.Fatal(err)
			}
			last = l.Token()
		}
		if err := c.Close(e.Context()); err != nil {
			e.Fatal(err)
		}
		e.Skew(2 * time.Minute)
		if keys := e.Do("KEYS", "*").([]any); len(keys) != 2 || e.pttl(e.counterKey("19")) != -2 {
			e.Errorf("keys = %v, want only the mark and the life's record", keys)
		}
		e.Skew(-time.Hour)
		e.checkIncreasing(last, e.nextToken(e.open(), "19"))
	})
}

// The client derives most tokens from the time in the reply.
func TestTokenEqualsCounter(t *testing.T) {
	onServerAndCluster(t, func(e *testEnv) {
		if token, stored := e.nextToken(e.open(), "k"), e.Do("GET", e.counterKey("k")); stored != fmt.Sprint(token) {
			e.Errorf("token = %d, but the counter is %v", token, stored)
		}
	})
}

func TestCounterOutlastsExtendedHold(t *testing.T) {
	onNewServer(t, adjustableClock, func(e *testEnv) {
		l := e.lock(e.open(), "k", &holdfast.MutexOptions{TTL: time.Hour})
		if err := l.Extend(e.Context(), 3*time.Hour); err != nil {
			e.Fatal(err)
		}
		if counter, lock := e.pttl(e.counterKey("k")), e.pttl(e.key("k")); counter <= lock {
			e.Errorf("the PTTL is %d for the counter and %d for the lock", counter, lock)
		}
	})
}

func TestDoctorReportsCounters(t *testing.T) {
	t.Parallel()
	check := func(url, want string) {
		t.Helper()
		found, err := openURL(t, url).Diagnose(t.Context())
		if !slices.ContainsFunc(found, func(f holdfast.Finding) bool { return f.Check == "counters" && strings.Contains(f.Found, want) }) {
			t.Errorf("Diagnose = %+v, %v; want %q", found, err, want)
		}
	}
	s := redistest.Start(t, redistest.Spec{})
	check(s.URL(), "expire soon")
	check(s.URL(), "expire soon") // the first probe has created the mark
	s.Do("INCRBY", "{hf:mark}", (3 * time.Hour).Microseconds())
	check(s.URL(), "ahead of the server's clock")
	s.Do("SET", "{hf:mark}", "x")
	check(s.URL(), "does not hold a token")
	check(redistest.StartProxy(t, redistest.ProxyModes()["first-key"], 2).URL(), "24 hours")
}

func TestVoterRemembersExpiredCounter(t *testing.T) {
	t.Parallel()
	server := redistest.Start(t, adjustableClock)
	s, proposal := newVoter(t, server)
	admit(t, s)
	if err := propose(t, s, proposal(100)); err != nil {
		t.Fatal(err)
	}
	server.Skew(3 * time.Minute)
	if server.Do("GET", "{n}:hf:token") != nil {
		t.Error("the counter has not expired")
	}
	server.Skew(-time.Hour)
	if err := propose(t, s, proposal(100)); !errors.As(err, new(*driver.Outdated)) {
		t.Errorf("Propose with the same token = %v, want it to be outdated", err)
	}
	server.Do("ACL", "SETUSER", "default", "-hget")
	if err := propose(t, s, proposal(101)); err != nil || server.Do("TTL", "{n}:hf:token").(int64) < 23*3600 {
		t.Errorf("Propose without the marks = %v, want a counter that stays for a day", err)
	}
}

func TestVoterIsolatesFarAheadToken(t *testing.T) {
	t.Parallel()
	server := redistest.Start(t, adjustableClock)
	s, proposal := newVoter(t, server)
	admit(t, s)
	ahead := proposal(time.Now().AddDate(100, 0, 0).UnixMicro())
	ahead.Name = "ahead"
	if err := errors.Join(propose(t, s, proposal(100)), propose(t, s, ahead)); err != nil {
		t.Fatal(err)
	}
	for range 2 {
		server.Skew(time.Hour)
		if err := propose(t, s, proposal(time.Now().UnixMicro())); err != nil {
			t.Errorf("Propose for another lock: %v", err)
		}
	}
}
