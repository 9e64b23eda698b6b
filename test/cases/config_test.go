//go:build unix

package cases_test

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/driver/drivertest"
	"github.com/holdfast-go/holdfast/store/redisstore"
)

// An invalid TTL is rejected before any request is sent. Zero selects the default,
// and the maximum is accepted.
func TestB133TTLValidation(t *testing.T) {
	eachStore(t, func(e *env) {
		a := e.client()
		for _, ttl := range []time.Duration{-time.Second, -1, 1, 999 * time.Microsecond, 1<<63 - 1} {
			l, err := a.Mutex("k", &holdfast.MutexOptions{TTL: ttl}).Lock(context.Background())
			e.wantErr(err, holdfast.ErrInvalid)
			a.track(l)
			if err != nil && !strings.Contains(err.Error(), ttl.String()) {
				e.Errorf("error does not mention the value %v: %v", ttl, err)
			}
		}
		if cs := a.net.Calls(); len(cs) != 0 {
			e.Errorf("invalid TTLs were sent: %+v", cs)
		}
		const longest = 10 * 365 * 24 * time.Hour
		for _, ttl := range []time.Duration{0, longest} {
			want := ttl
			if ttl == 0 {
				want = 30 * time.Second
			}
			l := a.lock("k", &holdfast.MutexOptions{TTL: ttl})
			if left := e.holding("k").Left; left > want || left < want-e.slack {
				e.Errorf("with TTL %v, the hold has %v left", ttl, left)
			}
			e.unlock(l)
		}
	})
}

// Extending by a zero or negative duration is an error and leaves the hold intact.
func TestB135ExtendByZero(t *testing.T) {
	eachStore(t, func(e *env) {
		a, b := e.client(), e.client()
		l := a.lock("k", e.noRenew(10))
		before := e.snapshot("k")
		for _, d := range []time.Duration{0, -1, -time.Hour} {
			e.wantErr(l.Extend(context.Background(), d), holdfast.ErrInvalid)
		}
		e.noErr(l.Extend(context.Background(), e.sec(1))) // shorter than the remaining time
		e.wantUnchanged("k", before)
		b.wantErrHeld("k")
		e.noErr(l.Check())
	})
}

// A TTL in the wrong unit is rejected with an error that shows the value and the
// minimum. If the store is too slow for the TTL, Lock fails and reports the timeout.
func TestB137WrongUnits(t *testing.T) {
	eachStore(t, func(e *env) {
		a := e.client()
		_, err := a.Mutex("k", &holdfast.MutexOptions{TTL: 30}).Lock(context.Background()) // the caller meant seconds
		e.wantErr(err, holdfast.ErrInvalid)
		for _, part := range []string{`"k"`, "30ns", "at least", "1"} {
			if !strings.Contains(fmt.Sprint(err), part) {
				e.Errorf("error does not contain %s: %v", part, err)
			}
		}
		_, err = a.Mutex("k", &holdfast.MutexOptions{TTL: e.sec(10), Margin: e.sec(6)}).Lock(context.Background())
		e.wantErr(err, holdfast.ErrInvalid)

		a.net.Plan(func(drivertest.Call) drivertest.Fault { return drivertest.Fault{After: e.sec(2)} })
		l, err := a.Mutex("k", e.ttl(2.5)).Lock(context.Background()) // less than three round trips
		a.track(l)
		e.wantErr(err, holdfast.ErrUnavailable)
		e.wantNotErr(err, holdfast.ErrHeld)
		if limit := (e.sec(2.5) / 3).Round(time.Millisecond).String(); !strings.Contains(fmt.Sprint(err), limit+", a third of the TTL") {
			e.Errorf("error does not mention the %v timeout: %v", limit, err)
		}
	})
}

// The wait limit is independent of the TTL.
func TestB143WaitIsIndependentOfTTL(t *testing.T) {
	eachStore(t, func(e *env) {
		a, b := e.client(), e.client()
		la := a.lock("k", e.ttl(10))
		p := b.startLock(context.Background(), "k", e.ttlWait(8, 60))
		e.consistently(e.sec(20), "b waits", func() bool {
			select {
			case <-p.done:
				return false
			default:
				return true
			}
		})
		e.unlock(la)
		e.unlock(p.acquired(e.sec(1)))
	})
}

// Other data stored under a lock name is not reported as a held lock. If a hold is
// overwritten, its former holder does not delete the new value.
func TestB145NotALock(t *testing.T) {
	eachStore(t, func(e *env) {
		a := e.client()
		l := a.lock("k", e.ttl(30))
		e.remove("k")
		_, err := e.direct.Try(context.Background(), driver.Request{
			Name: "k", Kind: driver.Mutex, Owner: foreignOwner, TTL: e.sec(60), NotAfter: time.Now().Add(time.Hour),
		})
		e.noErr(err)
		before := e.snapshot("k")
		e.wantErr(l.Unlock(), holdfast.ErrLost)
		e.wantUnchanged("k", before)
	})
	inSQLite(t, "foreign file", func(e *env) {
		dir := e.TempDir()
		data := []byte(strings.Repeat("some data ", 1000))
		if err := os.WriteFile(filepath.Join(dir, "locks.db"), data, 0o600); err != nil {
			e.Fatal(err)
		}
		e.dir = dir
		c := e.coldClient()
		_, err := c.Mutex("k", nil).TryLock(context.Background())
		e.wantErr(err, holdfast.ErrCorrupt)
		e.wantNotErr(err, holdfast.ErrHeld)
		if got, _ := os.ReadFile(filepath.Join(dir, "locks.db")); string(got) != string(data) {
			e.Error("the foreign file was changed")
		}
	})
	inRedis(t, "data", func(e *env) {
		a := e.client()
		for _, command := range e.redis.nonLockWrites() {
			key, name := e.redis.key(command[0]), command[0]
			args := []any{command[0], key}
			for _, arg := range command[1:] {
				args = append(args, arg)
			}
			e.redis.Do(args...)
			e.wantKeyUnchanged(key, func() {
				_, err := a.Mutex(name, nil).TryLock(context.Background())
				e.wantErr(err, holdfast.ErrKind)
				e.wantNotErr(err, holdfast.ErrHeld)
				_, err = a.Mutex(name, e.ttlTimeout(30, 2)).Lock(context.Background())
				e.wantErr(err, holdfast.ErrKind)
				if !strings.Contains(fmt.Sprint(err), key) {
					e.Errorf("error does not mention the key: %v", err)
				}
			})
			e.redis.Do("DEL", key)
			l := a.lock(name, e.ttl(30))
			e.redis.Do("DEL", key)
			e.redis.Do(args...)
			e.wantKeyUnchanged(key, func() { e.wantErr(l.Unlock(), holdfast.ErrLost) })
		}
	})
}

// foreignOwner is an owner ID in the format that Redisson uses.
const foreignOwner = "285475da-9152-4c83-822a-67ee2f116a79:52"

// nonLockWrites returns commands, without their key argument, that store a value
// that is not a lock in the server's layout.
func (s *server) nonLockWrites() [][]string {
	other := words("SET somedata")
	if s.layout == redisstore.StringLayout {
		other = words("HSET f v")
	}
	return [][]string{other, words("RPUSH a b"), words("SADD a b"), words("ZADD 1 a"), words("XADD * a b")}
}

// Lock names are used verbatim, so no two collide, not even a name and its hash.
func TestB147NamesNeverCollide(t *testing.T) {
	eachStore(t, func(e *env) {
		a, b := e.client(), e.client()
		n := scaled(e, 2500, 10_000)
		if e.store == "memory" {
			n = scaled(e, 5000, 1_000_000)
		}
		long := strings.Repeat("n", driver.MaxNameBytes)
		sum := sha256.Sum256([]byte(long))
		names := []string{
			"n", "N", "n ", " n", "n/", "n\u0301", "ń", "%6e", "{n}", "{n}n", "a{n}", long, long[1:],
			hex.EncodeToString(sum[:]), hex.EncodeToString(sum[:])[:5],
		}
		for i := range n {
			names = append(names, fmt.Sprint("order:", i))
		}
		for _, name := range names {
			l, err := a.Mutex(name, e.ttl(10_000)).TryLock(context.Background())
			if err != nil {
				e.Fatalf("lock %.40q: %v", name, err)
			}
			defer l.Unlock()
		}
		b.wantErrHeld(long)
		before := len(a.net.Calls())
		for _, size := range []int{0, driver.MaxNameBytes + 1, 64 << 10} {
			_, err := a.Mutex(strings.Repeat("x", size), nil).TryLock(context.Background())
			e.wantErr(err, holdfast.ErrInvalid)
		}
		if len(a.net.Calls()) != before {
			e.Error("an invalid name was sent to the store")
		}
	})
}
