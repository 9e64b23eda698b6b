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

// What Redisson shares with Holdfast beyond what all clients do: it says who has a
// lock and for how long, enters again, renews, is woken by a message, and may take
// a lock away. Holdfast is in this process here.

// renewable is a TTL that ends soon if nobody renews it, and not because a busy
// machine is late.
const renewable = 6 * time.Second

// eachRedisson runs a test with every version of Redisson.
func eachRedisson(t *testing.T, f func(p pair)) {
	with(t, slices.DeleteFunc(slices.Clone(peers), func(p *Peer) bool { return !p.Hash }), f)
}

// open is a client of Holdfast. It ends with the test.
func (p pair) open(addr, parameters string) *holdfast.Client {
	p.Helper()
	c, err := redisstore.Open(context.Background(), "redis://"+addr+"/"+parameters, nil)
	if err != nil {
		p.Fatal(err)
	}
	p.Cleanup(func() { _ = c.Close(context.Background()) })
	return c
}

// lock has a client of Holdfast take the lock, which must be free.
func (p pair) lock(c *holdfast.Client, ttl time.Duration) *holdfast.Lease {
	p.Helper()
	l, err := c.Mutex(p.name, &holdfast.MutexOptions{TTL: ttl}).TryLock(p.Context())
	if err != nil {
		p.Fatal(err)
	}
	return l
}

// says is what Redisson answers to a question about the lock.
func (p pair) says(op string) string {
	p.Helper()
	return string(p.d.Must(Request{Op: op, Name: p.name}).Value)
}

// left is what is left of the lock's TTL.
func (p pair) left() time.Duration {
	return time.Duration(p.redis.Do("PTTL", p.key).(int64)) * time.Millisecond
}

// published are the channels on which releases of the lock were told since m was
// asked last.
func (p pair) published(m *redistest.Monitor) (channels []string) {
	for _, c := range m.Seen() {
		if strings.EqualFold(c.Args[0], "publish") && strings.Contains(c.Args[1], p.key) {
			channels = append(channels, c.Args[1])
		}
	}
	return channels
}

// TestRedissonHolds: we are told until when a lock of Redisson's is taken.
func TestRedissonHolds(t *testing.T) {
	eachRedisson(t, func(p pair) {
		ours := p.open(p.redis.Addr(), "")
		p.take(p.d, long)
		asked := time.Now()
		_, err := ours.Mutex(p.name, nil).TryLock(p.Context())
		answered := time.Now()
		var held *holdfast.HeldError
		if !errors.As(err, &held) {
			p.Fatalf("TryLock: %v, want a HeldError", err)
		}
		before := time.Now()
		end := before.Add(p.left()) // or later by what PTTL took
		early, late := end.Add(-2*time.Millisecond), end.Add(time.Since(before)+answered.Sub(asked)+2*time.Millisecond)
		if held.Until.Before(early) || held.Until.After(late) {
			p.Errorf("it is taken until %v, want from %v to %v", held.Until, early, late)
		}
		p.unlock(p.d, "")
	})
}

// TestRedissonSees: Redisson sees a lock of ours as that of another client.
func TestRedissonSees(t *testing.T) {
	eachRedisson(t, func(p pair) {
		l := p.lock(p.open(p.redis.Addr(), ""), long*time.Millisecond)
		for op, want := range map[string]string{"islocked": "true", "isheld": "false", "holdcount": "0"} {
			if got := p.says(op); got != want {
				p.Errorf("Redisson says %s: %s, want %s", op, got, want)
			}
		}
		if ms, err := strconv.Atoi(p.says("remaining")); err != nil || ms <= 0 || ms > long {
			p.Errorf("Redisson says that %d ms of %d are left (%v)", ms, long, err)
		}
		if fields := p.redis.Do("HGETALL", p.key).([]any); len(fields) != 2 {
			p.Errorf("the hash holds %q, want one owner", fields)
		}
		if p.d.Call(Request{Op: "unlock", Name: p.name}).OK {
			p.Error("Redisson unlocked what we hold")
		}
		if err := l.Unlock(); err != nil {
			p.Error(err)
		}
		if got := p.says("islocked"); got != "false" {
			p.Errorf("after our Unlock Redisson says islocked: %s", got)
		}
	})
}

// TestWokenByMessage: waiters of both sides are woken by the other's release and by
// nothing else.
func TestWokenByMessage(t *testing.T) {
	eachRedisson(t, func(p pair) {
		our := p.ours()
		p.wakes(p.d, our, "PUBLISH")
		p.wakes(our, p.d, "PUBLISH")
	})
}

// rumours are messages that tell a waiter of a release though the lock is still
// held, as they seem to be when another was faster.
const rumours = 10

// wakes wants messages, and no timer, to make a waiter ask for the lock. It asks for
// nothing while there are none. When they come it asks so often that one who looks
// by a timer, and too rarely to have been seen in the silence, could not follow.
func (p pair) wakes(holder, waiter *Driver, publish string) {
	p.Helper()
	p.take(holder, time.Hour.Milliseconds()) // neither renewed nor over before the end of the test
	p.refused(waiter)
	m := p.redis.Monitor()
	c := waiter.Send(Request{Op: "lock", Thread: "waiter", Name: p.name, TTL: long, Wait: -1})
	p.asked(true, m)
	silence := p.silence(waiter, m)
	if silence == 0 {
		p.Fatalf("%s goes on asking for a lock that %s holds", waiter.Peer.Name, holder.Peer.Name)
	}
	began := time.Now()
	for range rumours {
		p.redis.Do(publish, "redisson_lock__channel:{"+p.key+"}", "0")
		p.asked(true, m)
	}
	if took := time.Since(began); took > (rumours-1)*silence {
		p.Errorf("%s was told %d times of a release and asked as often in %v; in a silence of %v it did not: it may look by a timer",
			waiter.Peer.Name, rumours, took, silence)
	}
	p.unlock(holder, "")
	p.got(waiter, c)
	p.unlock(waiter, "waiter")
}

// TestReentry: a lock that was taken three times is free after the third release,
// and only that one is told to others.
func TestReentry(t *testing.T) {
	eachRedisson(t, func(p pair) {
		ours := p.open(p.redis.Addr(), "")
		for range 3 {
			p.take(p.d, long)
		}
		if n := p.says("holdcount"); n != "3" {
			p.Errorf("Redisson holds it %s times", n)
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

		again := ours.Mutex(p.name, &holdfast.MutexOptions{Reentrant: true})
		ctx, leases := p.Context(), []*holdfast.Lease{}
		for range 3 {
			l, err := again.Lock(ctx)
			if err != nil {
				p.Fatal(err)
			}
			leases, ctx = append(leases, l), l.Context()
		}
		m.Seen()
		for i, l := range slices.Backward(leases) {
			p.refused(p.d)
			if err := l.Unlock(); err != nil {
				p.Error(err)
			}
			if n := len(p.published(m)); n != (2-i)/2 {
				p.Errorf("our release %d of 3 was published %d times", 3-i, n)
			}
		}
		p.take(p.d, long)
		p.unlock(p.d, "")
	})
}

// TestWatchdog: a lock that either side renews keeps the other out through nine
// renewals, or three TTLs. Redisson's expires once its process is killed.
func TestWatchdog(t *testing.T) {
	eachRedisson(t, func(p pair) {
		our, theirs := p.ours(), p.peer.Start(p, p.redis.Addr()) // the one to be killed
		q := p
		q.name, q.key = p.name+"ours", p.key+"ours"
		p.take(theirs, 0)
		q.take(our, renewable.Milliseconds())
		var renewals [2]int
		last := [2]time.Duration{p.left(), q.left()}
		testutil.Eventually(p, "both locks were renewed nine times", func() bool {
			p.refused(our)
			q.refused(theirs)
			for i, left := range []time.Duration{p.left(), q.left()} {
				if left > last[i] {
					renewals[i]++
				}
				last[i] = left
			}
			return min(renewals[0], renewals[1]) >= 9
		})
		q.unlock(our, "")

		c := p.wait(our)
		theirs.Kill()
		killed, left := time.Now(), p.left()
		p.inherits(our, c, killed.Add(left))
		p.unlock(our, "waiter")
	})
}

// TestRedissonForces: when Redisson takes our lock away, the lease ends and its
// Unlock says so.
func TestRedissonForces(t *testing.T) {
	eachRedisson(t, func(p pair) {
		l := p.lock(p.open(p.redis.Addr(), ""), renewable)
		if forced := p.says("force"); forced != "true" {
			p.Fatalf("forceUnlock: %s", forced)
		}
		p.take(p.d, long)
		testutil.Receive(p, "the end of the lease", l.Context().Done())
		if cause := context.Cause(l.Context()); !errors.Is(cause, holdfast.ErrLost) {
			p.Errorf("the lease ended with %v, want ErrLost", cause)
		}
		if err := l.Unlock(); !errors.Is(err, holdfast.ErrLost) {
			p.Errorf("Unlock: %v, want ErrLost", err)
		}
		if held := p.says("isheld"); held != "true" {
			p.Errorf("after our late Unlock Redisson says isheld: %s", held)
		}
		p.unlock(p.d, "")
	})
}

// TestForceRedisson: holdfast unlock takes a lock from Redisson, whose watchdog
// then lets it end; with --now it is free at once, and waiters hear of it.
func TestForceRedisson(t *testing.T) {
	eachRedisson(t, func(p pair) {
		ours := p.open(p.redis.Addr(), "")
		for _, now := range []bool{false, true} {
			p.take(p.d, 0)
			p.force(now)
			if left := p.left(); left > watchdog*time.Millisecond || now && left > 0 {
				p.Errorf("now=%v: the revoked lock has %v left", now, left)
			}
			if !now {
				if _, err := ours.Mutex(p.name, nil).TryLock(p.Context()); !errors.Is(err, holdfast.ErrHeld) {
					p.Fatalf("TryLock after Redisson's lock was revoked: %v, want ErrHeld until its TTL ends", err)
				}
			}
			if r := p.d.Call(Request{Op: "unlock", Name: p.name}); !strings.Contains(r.Error, "IllegalMonitorState") {
				p.Errorf("Redisson's unlock after it was taken away: %+v", r)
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

// force runs holdfast unlock.
func (p pair) force(now bool) {
	p.Helper()
	name, err := command()
	if err != nil {
		p.Fatal(err)
	}
	cmd := exec.Command(name, "unlock", "--yes", "--now="+strconv.FormatBool(now), p.name)
	cmd.Env = append(os.Environ(), "HOLDFAST_STORE=redis://"+p.redis.Addr())
	if out, err := cmd.CombinedOutput(); err != nil {
		p.Fatalf("holdfast unlock: %v\n%s", err, out)
	}
}

// TestLostSubscription: a release that nobody could tell us of is found out.
func TestLostSubscription(t *testing.T) {
	eachRedisson(t, func(p pair) {
		link := redistest.NewLink(p, p.redis.Addr())
		waiter, got := p.open(link.Addr(), ""), make(chan error, 1)
		p.take(p.d, endless)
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
		p.wasWoken(accepted, time.Now())
	})
}

// TestNames: for any name both sides use the same key and channel, one of them
// waking the other, and leave nothing behind that does not end: our counter, and
// what Redisson keeps of an unlock for the case that its reply is lost.
func TestNames(t *testing.T) {
	eachRedisson(t, func(p pair) {
		ours := p.open(p.redis.Addr(), "?prefix=app:")
		for _, form := range []string{"%", "{%}a", "x:{%}:y", "Müller %, 锁", "% with spaces"} {
			name := strings.ReplaceAll(form, "%", p.name)
			p := p
			p.name, p.key = name, "app:"+name
			m := p.redis.Monitor()
			mapped := Request{Op: "trylock", Kind: "mapped", Name: name, TTL: long} // by a NameMapper
			if !p.d.Must(mapped).Got() {
				p.Fatalf("Redisson was refused %q, which is free", name)
			}
			if _, err := ours.Mutex(name, nil).TryLock(p.Context()); !errors.Is(err, holdfast.ErrHeld) {
				p.Errorf("TryLock of %q, which Redisson holds: %v", name, err)
			}
			mapped.Op = "unlock"
			p.d.Must(mapped)
			theirs := p.published(m)
			if err := p.lock(ours, renewable).Unlock(); err != nil {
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

// TestFenced: Redisson's fenced lock and Holdfast with tokens=redisson count with
// one counter, which only grows, whoever is next.
func TestFenced(t *testing.T) {
	eachRedisson(t, func(p pair) {
		ours := p.open(p.redis.Addr(), "?tokens=redisson")
		fenced := func(op string) Reply {
			return p.d.Must(Request{Op: op, Kind: "fenced", Name: p.name, TTL: long})
		}
		var last int64
		grew := func(who string, token int64) {
			if token <= last {
				p.Fatalf("%s got token %d after %d", who, token, last)
			}
			last = token
		}
		for range 1000 {
			r := fenced("trylock")
			if !r.Got() {
				p.Fatal("Redisson was refused a free lock")
			}
			grew("Redisson", r.Token)
			fenced("unlock")
			l := p.lock(ours, long*time.Millisecond)
			grew("Holdfast", l.Token())
			if err := l.Unlock(); err != nil {
				p.Fatal(err)
			}
		}
		if token := string(fenced("token").Value); token != strconv.FormatInt(last, 10) {
			p.Errorf("Redisson's getToken says %s after our %d", token, last)
		}
		grew("Redisson", fenced("trylock").Token)
		grew("Redisson, entering again,", fenced("trylock").Token)
		fenced("unlock")
		fenced("unlock")
		l := p.lock(ours, long*time.Millisecond)
		grew("Holdfast", l.Token())
		if err := l.Unlock(); err != nil {
			p.Error(err)
		}
		if ttl := p.redis.Do("PTTL", "redisson_lock_token:{"+p.key+"}"); ttl != int64(-1) {
			p.Errorf("the counter has a TTL of %v ms: it must outlive all who remember a token", ttl)
		}
		p.record("tokens", "one counter")
	})
}
