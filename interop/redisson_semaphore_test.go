package interop

import (
	"errors"
	"fmt"
	"os/exec"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/testutil"
)

// redissonKinds maps the kinds of Redisson's driver to how Holdfast's errors describe them.
var redissonKinds = map[string]string{
	"": "in use as a mutex", "fenced": "in use as a mutex",
	"read": "in use as a read-write lock", "write": "in use as a read-write lock",
	"semaphore": "semaphore of Redisson", "expirable": "semaphore of Redisson",
}

// digest returns a digest of the value at a key.
func (p pair) digest(key string) string { return fmt.Sprint(p.redis.Do("DEBUG", "DIGEST-VALUE", key)) }

func TestSemaphoreOnRedissonName(t *testing.T) {
	eachRedisson(t, func(p pair) {
		ours := p.open(p.redis.Addr(), "")
		for kind, want := range redissonKinds {
			name := p.name + kind
			if !p.d.Must(Request{Op: "trylock", Kind: kind, Name: name, TTL: endless}).Acquired() {
				p.Fatalf("Redisson was refused a free %q lock", kind)
			}
			before := p.digest(name)
			_, err := ours.Semaphore(name, 3, &holdfast.SemaphoreOptions{Wait: replyTimeout}).Acquire(p.Context(), 1)
			if !errors.Is(err, holdfast.ErrKind) || !strings.Contains(err.Error(), want) {
				p.Errorf("Acquire on a %q lock: %v, want ErrKind with %q", kind, err, want)
			}
			if p.digest(name) != before {
				p.Errorf("the %q lock has changed", kind)
			}
			p.d.Must(Request{Op: "unlock", Kind: kind, Name: name})
		}
	})
}

func TestRedissonOnSemaphoreName(t *testing.T) {
	eachRedisson(t, func(p pair) {
		lease, err := p.open(p.redis.Addr(), "").Semaphore(p.name, 3, &holdfast.SemaphoreOptions{TTL: time.Hour}).TryAcquire(p.Context(), 1)
		if err != nil {
			p.Fatal(err)
		}
		before := p.digest(p.key)
		for kind := range redissonKinds {
			if r := p.d.Call(Request{Op: "trylock", Kind: kind, Name: p.name, TTL: shortTTL}); !strings.Contains(r.Error, "WRONGTYPE") {
				p.Errorf("Redisson's acquire of a %q lock: %+v, want WRONGTYPE", kind, r)
			}
			if r := p.d.Call(Request{Op: "unlock", Kind: kind, Name: p.name}); r.OK {
				p.Errorf("Redisson has released a %q lock", kind)
			}
			if left := p.redis.Do("PTTL", p.key).(int64); p.digest(p.key) != before || left < (50*time.Minute).Milliseconds() {
				p.Fatalf("Redisson's %q lock has changed the semaphore or its TTL, which is %d ms", kind, left)
			}
		}
		if err := lease.Unlock(); err != nil {
			p.Error(err)
		}
	})
}

// This is why Holdfast does not share RPermitExpirableSemaphore.
func TestRedissonReclaimsPermitsByClientClock(t *testing.T) {
	testutil.NeedCommand(t, "faketime")
	eachRedisson(t, func(p pair) {
		acquire := Request{Op: "trylock", Kind: "expirable", Name: p.name, TTL: endless}
		if !p.d.Must(acquire).Acquired() {
			p.Fatal("Redisson was refused the only permit")
		}
		acquire.Thread = "other"
		if p.d.Must(acquire).Acquired() {
			p.Fatal("a client with the same clock got the permit too")
		}
		ahead := &Peer{Name: p.peer.Name, Args: p.peer.Args, Build: withClockAhead(p.peer.Build, 5*time.Minute)}
		if !ahead.Start(p, p.redis.Addr()).Must(acquire).Acquired() {
			p.Error("a client whose clock is ahead did not get the permit; update docs/migrate/from-redisson.md")
		}
	})
}

// withClockAhead runs a driver with libfaketime. The faketime command would make the driver its
// child, which Kill does not reach, so it only supplies the library's path.
func withClockAhead(b build, d time.Duration) build {
	return func(tb testing.TB) ([]string, string) {
		library, err := exec.Command("faketime", "-m", "-f", "+0", "printenv", "LD_PRELOAD").Output()
		if err != nil {
			tb.Fatal(err)
		}
		argv, dir := b(tb)
		return append([]string{
			"env", "LD_PRELOAD=" + strings.TrimSpace(string(library)), fmt.Sprintf("FAKETIME=+%.0f", d.Seconds()),
			"FAKETIME_DONT_FAKE_MONOTONIC=1", "FAKETIME_FORCE_MONOTONIC_FIX=0",
		}, argv...), dir
	}
}
