package interop

import (
	"context"
	"errors"
	"os"
	"os/exec"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
	"github.com/holdfast-go/holdfast/store/redisstore"
)

// These tests cover features specific to Redisson: lock queries, reentrancy, renewal,
// notifications and forced release. Most run Holdfast in the test process.

// renewableTTL expires soon without renewal, but leaves time to renew on a busy
// machine.
const renewableTTL = 6 * time.Second

// eachRedisson runs a test with every version of Redisson.
func eachRedisson(t *testing.T, f func(p pair)) {
	withPeers(t, slices.DeleteFunc(slices.Clone(peers), func(p *Peer) bool { return !p.Hash }), f)
}

// open returns a Holdfast client that is closed when the test ends.
func (p pair) open(addr, parameters string) *holdfast.Client {
	p.Helper()
	c, err := redisstore.Open(context.Background(), "redis://"+addr+"/"+parameters, nil)
	if err != nil {
		p.Fatal(err)
	}
	p.Cleanup(func() { _ = c.Close(context.Background()) })
	return c
}

// lock acquires the lock with c. The lock must be free.
func (p pair) lock(c *holdfast.Client, ttl time.Duration) *holdfast.Lease {
	p.Helper()
	l, err := c.Mutex(p.name, &holdfast.MutexOptions{TTL: ttl}).TryLock(p.Context())
	if err != nil {
		p.Fatal(err)
	}
	return l
}

// query runs op on the lock in Redisson and returns the result.
func (p pair) query(op string) string {
	p.Helper()
	return string(p.d.Must(Request{Op: op, Name: p.name}).Value)
}

// remainingTTL returns the key's PTTL.
func (p pair) remainingTTL() time.Duration {
	return time.Duration(p.redis.Do("PTTL", p.key).(int64)) * time.Millisecond
}

// published returns the channels on which releases were published since m was last
// read.
func (p pair) published(m *redistest.Monitor) (channels []string) {
	for _, c := range m.Commands() {
		if strings.EqualFold(c.Args[0], "publish") && strings.Contains(c.Args[1], p.key) {
			channels = append(channels, c.Args[1])
		}
	}
	return channels
}

// HeldError reports the expiry of a lock that Redisson holds.
func TestRedissonHolds(t *testing.T) {
	eachRedisson(t, func(p pair) {
		ours := p.open(p.redis.Addr(), "")
		p.mustAcquire(p.d, longTTL)
		sent := time.Now()
		_, err := ours.Mutex(p.name, nil).TryLock(p.Context())
		replied := time.Now()
		var held *holdfast.HeldError
		if !errors.As(err, &held) {
			p.Fatalf("TryLock: %v, want a HeldError", err)
		}
		before := time.Now()
		end := before.Add(p.remainingTTL()) // early by at most the duration of the PTTL call
		early, late := end.Add(-2*time.Millisecond), end.Add(time.Since(before)+replied.Sub(sent)+2*time.Millisecond)
		if held.Until.Before(early) || held.Until.After(late) {
			p.Errorf("Until = %v, want between %v and %v", held.Until, early, late)
		}
		p.unlock(p.d, "")
	})
}

// Redisson reports a Holdfast lock as held by another client.
func TestRedissonSeesHoldfastLock(t *testing.T) {
	eachRedisson(t, func(p pair) {
		l := p.lock(p.open(p.redis.Addr(), ""), longTTL*time.Millisecond)
		for op, want := range map[string]string{"islocked": "true", "isheld": "false", "holdcount": "0"} {
			if got := p.query(op); got != want {
				p.Errorf("Redisson's %s = %s, want %s", op, got, want)
			}
		}
		if ms, err := strconv.Atoi(p.query("remaining")); err != nil || ms <= 0 || ms > longTTL {
			p.Errorf("Redisson's remaining = %d ms, want 1 to %d (%v)", ms, longTTL, err)
		}
		if fields := p.redis.Do("HGETALL", p.key).([]any); len(fields) != 2 {
			p.Errorf("the hash holds %q, want one owner", fields)
		}
		if p.d.Call(Request{Op: "unlock", Name: p.name}).OK {
			p.Error("Redisson released Holdfast's lock")
		}
		if err := l.Unlock(); err != nil {
			p.Error(err)
		}
		if got := p.query("islocked"); got != "false" {
			p.Errorf("Redisson's islocked after Unlock = %s, want false", got)
		}
	})
}

// Each side's waiters are woken by the other's release message and do not poll.
func TestWokenByMessage(t *testing.T) {
	eachRedisson(t, func(p pair) {
		our := p.startHoldfast()
		p.checkWokenByMessage(p.d, our, "PUBLISH")
		p.checkWokenByMessage(our, p.d, "PUBLISH")
	})
}

// spuriousMessages is the number of release messages sent while the lock is still
// held. To a waiter, each looks like a lost race.
const spuriousMessages = 10

// checkWokenByMessage checks that messages, not a timer, make waiter retry. It must
// send no requests while there are no messages. It must then retry after each message,
// faster than any poll interval that the quiet period could have missed.
func (p pair) checkWokenByMessage(holder, waiter *Driver, publish string) {
	p.Helper()
	p.mustAcquire(holder, time.Hour.Milliseconds()) // neither renewed nor expired during the test
	p.mustBeBusy(waiter)
	m := p.redis.Monitor()
	c := waiter.Send(Request{Op: "lock", Thread: "waiter", Name: p.name, TTL: longTTL, Wait: -1})
	p.awaitRequest(true, m)
	quiet := p.awaitQuiet(waiter, m)
	if quiet == 0 {
		p.Fatalf("%s keeps polling a lock that %s holds", waiter.Peer.Name, holder.Peer.Name)
	}
	began := time.Now()
	for range spuriousMessages {
		p.redis.Do(publish, "redisson_lock__channel:{"+p.key+"}", "0")
		p.awaitRequest(true, m)
	}
	if took := time.Since(began); took > (spuriousMessages-1)*quiet {
		p.Errorf("%s may be polling: %d retries after messages took %v, and its quiet period was %v",
			waiter.Peer.Name, spuriousMessages, took, quiet)
	}
	p.unlock(holder, "")
	p.awaitAcquired(waiter, c)
	p.unlock(waiter, "waiter")
}

// A lock acquired three times is free after the third release. Only that release is
// published.
func TestReentry(t *testing.T) {
	eachRedisson(t, func(p pair) {
		ours := p.open(p.redis.Addr(), "")
		for range 3 {
			p.mustAcquire(p.d, longTTL)
		}
		if n := p.query("holdcount"); n != "3" {
			p.Errorf("Redisson's holdcount = %s, want 3", n)
		}
		m := p.redis.Monitor()
		for i := range 3 {
			if _, err := ours.Mutex(p.name, nil).TryLock(p.Context()); !errors.Is(err, holdfast.ErrHeld) {
				p.Fatalf("TryLock after %d of 3 releases: %v", i, err)
			}
			p.unlock(p.d, "")
			if n := len(p.published(m)); n != i/2 {
				p.Errorf("release %d of 3 was published %d times", i+1, n)
			}
		}

		reentrant := ours.Mutex(p.name, &holdfast.MutexOptions{Reentrant: true})
		ctx, leases := p.Context(), []*holdfast.Lease{}
		for range 3 {
			l, err := reentrant.Lock(ctx)
			if err != nil {
				p.Fatal(err)
			}
			leases, ctx = append(leases, l), l.Context()
		}
		m.Commands()
		for i, l := range slices.Backward(leases) {
			p.mustBeBusy(p.d)
			if err := l.Unlock(); err != nil {
				p.Error(err)
			}
			if n := len(p.published(m)); n != (2-i)/2 {
				p.Errorf("our release %d of 3 was published %d times", 3-i, n)
			}
		}
		p.mustAcquire(p.d, longTTL)
		p.unlock(p.d, "")
	})
}

// TestWatchdog: a lock that either side renews keeps the other out through nine
// renewals, or three TTLs. Redisson's expires once its process is killed.
func TestWatchdog(t *testing.T) {
	eachRedisson(t, func(p pair) {
		our, theirs := p.startHoldfast(), p.peer.Start(p, p.redis.Addr()) // this peer process is killed below
		q := p
		q.name, q.key = p.name+"ours", p.key+"ours"
		p.mustAcquire(theirs, 0)
		q.mustAcquire(our, renewableTTL.Milliseconds())
		var renewals [2]int
		last := [2]time.Duration{p.remainingTTL(), q.remainingTTL()}
		testutil.Eventually(p, "both locks were renewed nine times", func() bool {
			p.mustBeBusy(our)
			q.mustBeBusy(theirs)
			for i, left := range []time.Duration{p.remainingTTL(), q.remainingTTL()} {
				if left > last[i] {
					renewals[i]++
				}
				last[i] = left
			}
			return min(renewals[0], renewals[1]) >= 9
		})
		q.unlock(our, "")

		c := p.startWaiter(our)
		theirs.Kill()
		killed, left := time.Now(), p.remainingTTL()
		p.checkAcquiredAtExpiry(our, c, killed.Add(left))
		p.unlock(our, "waiter")
	})
}

// After Redisson's forceUnlock, the lease ends and Unlock returns ErrLost.
func TestRedissonForceUnlock(t *testing.T) {
	eachRedisson(t, func(p pair) {
		l := p.lock(p.open(p.redis.Addr(), ""), renewableTTL)
		if forced := p.query("force"); forced != "true" {
			p.Fatalf("forceUnlock: %s", forced)
		}
		p.mustAcquire(p.d, longTTL)
		testutil.Receive(p, "the end of the lease", l.Context().Done())
		if cause := context.Cause(l.Context()); !errors.Is(cause, holdfast.ErrLost) {
			p.Errorf("the lease ended with %v, want ErrLost", cause)
		}
		if err := l.Unlock(); !errors.Is(err, holdfast.ErrLost) {
			p.Errorf("Unlock: %v, want ErrLost", err)
		}
		if held := p.query("isheld"); held != "true" {
			p.Errorf("Redisson's isheld after the late Unlock = %s, want true", held)
		}
		p.unlock(p.d, "")
	})
}

// "holdfast unlock" revokes Redisson's lock, which then expires because the watchdog
// cannot renew it. With --now, the lock is free immediately.
func TestRevokeRedissonLock(t *testing.T) {
	eachRedisson(t, func(p pair) {
		ours := p.open(p.redis.Addr(), "")
		for _, now := range []bool{false, true} {
			p.mustAcquire(p.d, 0)
			p.revoke(now)
			if left := p.remainingTTL(); left > watchdog*time.Millisecond || now && left > 0 {
				p.Errorf("now=%v: the revoked lock has %v left", now, left)
			}
			if !now {
				if _, err := ours.Mutex(p.name, nil).TryLock(p.Context()); !errors.Is(err, holdfast.ErrHeld) {
					p.Fatalf("TryLock after Redisson's lock was revoked: %v, want ErrHeld until its TTL ends", err)
				}
			}
			if r := p.d.Call(Request{Op: "unlock", Name: p.name}); !strings.Contains(r.Error, "IllegalMonitorState") {
				p.Errorf("Redisson's unlock after revocation = %+v, want IllegalMonitorState", r)
			}
			l, err := ours.Mutex(p.name, &holdfast.MutexOptions{Wait: testutil.Timeout}).Lock(p.Context())
			if err != nil {
				p.Fatal(err)
			}
			if err := l.Unlock(); err != nil {
				p.Error(err)
			}
		}
	})
}

// revoke runs "holdfast unlock".
func (p pair) revoke(now bool) {
	p.Helper()
	name, err := buildCommand()
	if err != nil {
		p.Fatal(err)
	}
	cmd := exec.Command(name, "unlock", "--yes", "--now="+strconv.FormatBool(now), p.name)
	cmd.Env = append(os.Environ(), "HOLDFAST_STORE=redis://"+p.redis.Addr())
	if out, err := cmd.CombinedOutput(); err != nil {
		p.Fatalf("holdfast unlock: %v\n%s", err, out)
	}
}

// A waiter detects a release that happened while it was disconnected.
func TestLostSubscription(t *testing.T) {
	eachRedisson(t, func(p pair) {
		link := redistest.NewLink(p, p.redis.Addr())
		waiter, got := p.open(link.Addr(), ""), make(chan error, 1)
		p.mustAcquire(p.d, endless)
		go func() {
			l, err := waiter.Mutex(p.name, nil).Lock(p.Context())
			got <- errors.Join(err, l.Unlock())
		}()
		link.WaitReply(p, "redisson_lock__channel")
		link.Refuse()
		link.Reset()
		p.unlock(p.d, "")
		link.Accept()
		accepted := time.Now()
		if err := testutil.Receive(p, "the result of Lock", got); err != nil {
			p.Error(err)
		}
		p.checkWoken(accepted, time.Now())
	})
}

// Both sides use the same key and channel for any name. Only two keys may remain, each
// with a TTL: Holdfast's token counter, and the latch that Redisson keeps in case the
// reply to an unlock is lost.
func TestNames(t *testing.T) {
	eachRedisson(t, func(p pair) {
		ours := p.open(p.redis.Addr(), "?prefix=app:")
		for _, form := range []string{"%", "{%}a", "x:{%}:y", "Müller %, 锁", "% with spaces"} {
			name := strings.ReplaceAll(form, "%", p.name)
			p := p
			p.name, p.key = name, "app:"+name
			m := p.redis.Monitor()
			mapped := Request{Op: "trylock", Kind: "mapped", Name: name, TTL: longTTL} // Redisson adds the prefix with a NameMapper
			if !p.d.Must(mapped).Acquired() {
				p.Fatalf("Redisson was refused %q, which is free", name)
			}
			if _, err := ours.Mutex(name, nil).TryLock(p.Context()); !errors.Is(err, holdfast.ErrHeld) {
				p.Errorf("TryLock of %q, which Redisson holds: %v", name, err)
			}
			mapped.Op = "unlock"
			p.d.Must(mapped)
			theirs := p.published(m)
			if err := p.lock(ours, renewableTTL).Unlock(); err != nil {
				p.Error(err)
			}
			if our := p.published(m); len(theirs) != 1 || !slices.Equal(our, theirs) {
				p.Errorf("%q: Redisson publishes %q, Holdfast %q", name, theirs, our)
			}
			for _, key := range p.redis.Do("KEYS", "*"+p.name+"*").([]any) {
				counter, latch := strings.HasSuffix(key.(string), ":hf:token"), strings.HasPrefix(key.(string), "redisson_unlock_latch:")
				if ttl := p.redis.Do("PTTL", key).(int64); !counter && !latch || ttl == -1 {
					p.Errorf("%q is left, with a TTL of %d ms", key, ttl)
				}
			}
		}
	})
}

// Redisson's fenced lock and Holdfast with tokens=redisson share one increasing
// counter.
func TestFenced(t *testing.T) {
	eachRedisson(t, func(p pair) {
		ours := p.open(p.redis.Addr(), "?tokens=redisson")
		fenced := func(op string) Reply {
			return p.d.Must(Request{Op: op, Kind: "fenced", Name: p.name, TTL: longTTL})
		}
		var last int64
		checkIncreases := func(who string, token int64) {
			if token <= last {
				p.Fatalf("%s got token %d after %d", who, token, last)
			}
			last = token
		}
		for range 1000 {
			r := fenced("trylock")
			if !r.Acquired() {
				p.Fatal("Redisson was refused a free lock")
			}
			checkIncreases("Redisson", r.Token)
			fenced("unlock")
			l := p.lock(ours, longTTL*time.Millisecond)
			checkIncreases("Holdfast", l.Token())
			if err := l.Unlock(); err != nil {
				p.Fatal(err)
			}
		}
		if token := string(fenced("token").Value); token != strconv.FormatInt(last, 10) {
			p.Errorf("Redisson's getToken = %s, want %d", token, last)
		}
		checkIncreases("Redisson", fenced("trylock").Token)
		checkIncreases("Redisson (reentrant)", fenced("trylock").Token)
		fenced("unlock")
		fenced("unlock")
		l := p.lock(ours, longTTL*time.Millisecond)
		checkIncreases("Holdfast", l.Token())
		if err := l.Unlock(); err != nil {
			p.Error(err)
		}
		if ttl := p.redis.Do("PTTL", "redisson_lock_token:{"+p.key+"}"); ttl != int64(-1) {
			p.Errorf("the token counter has a TTL of %v ms, want none", ttl)
		}
		p.record("tokens", "one counter")
	})
}
