//go:build unix

package promises

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/driver/drivertest"
)

// An invalid TTL is rejected before any request is sent. Zero selects the default,
// and the maximum is accepted.
func TestB133TTLValidation(t *testing.T) {
	eachStore(t, waiting|longTTL, func(e *site) {
		a := e.Client()
		for _, ttl := range []time.Duration{-time.Second, -1, 1, 999 * time.Microsecond, 1<<63 - 1} {
			l, err := a.Mutex("k", &holdfast.MutexOptions{TTL: ttl}).Lock(context.Background())
			e.WantErr(err, holdfast.ErrInvalid)
			a.Track(l)
			if err != nil && !strings.Contains(err.Error(), ttl.String()) {
				e.Errorf("error does not mention the value %v: %v", ttl, err)
			}
		}
		if cs := a.Net.Calls(); len(cs) != 0 {
			e.Errorf("invalid TTLs were sent: %+v", cs)
		}
		const longest = 10 * 365 * 24 * time.Hour
		for _, ttl := range []time.Duration{0, longest} {
			want := ttl
			if ttl == 0 {
				want = 30 * time.Second
			}
			l := a.Lock("k", &holdfast.MutexOptions{TTL: ttl})
			if !e.ExpiresWithin("k", want) || !e.Lasts("k", want-e.Slack) {
				e.Errorf("with TTL %v, the hold has %v left", ttl, e.Holding("k").Left)
			}
			e.Unlock(l)
		}
	})
}

// Extending by a zero or negative duration is an error and leaves the hold intact.
func TestB135ExtendByZero(t *testing.T) {
	eachStore(t, waiting, func(e *site) {
		a, b := e.Client(), e.Client()
		l := a.Lock("k", e.NoRenew(10))
		before := e.Snapshot("k")
		for _, d := range []time.Duration{0, -1, -time.Hour} {
			e.WantErr(l.Extend(context.Background(), d), holdfast.ErrInvalid)
		}
		e.NoErr(l.Extend(context.Background(), e.Sec(1))) // shorter than the remaining time
		e.WantUnchanged("k", before)
		b.WantErrHeld("k")
		e.NoErr(l.Check())
	})
}

// A TTL in the wrong unit is rejected with an error that shows the value and the
// minimum. If the store is too slow for the TTL, Lock fails and reports the timeout.
func TestB137WrongUnits(t *testing.T) {
	eachStore(t, waiting, func(e *site) {
		a := e.Client()
		_, err := a.Mutex("k", &holdfast.MutexOptions{TTL: 30}).Lock(context.Background()) // the caller meant seconds
		e.WantErr(err, holdfast.ErrInvalid)
		for _, part := range []string{`"k"`, "30ns", "at least", "1"} {
			if !strings.Contains(fmt.Sprint(err), part) {
				e.Errorf("error does not contain %s: %v", part, err)
			}
		}
		_, err = a.Mutex("k", &holdfast.MutexOptions{TTL: e.Sec(10), Margin: e.Sec(6)}).Lock(context.Background())
		e.WantErr(err, holdfast.ErrInvalid)

		a.Net.Plan(func(drivertest.Call) drivertest.Fault { return drivertest.Fault{After: e.Sec(2)} })
		l, err := a.Mutex("k", e.TTL(2.5)).Lock(context.Background()) // less than three round trips
		a.Track(l)
		e.WantErr(err, holdfast.ErrUnavailable)
		e.WantNotErr(err, holdfast.ErrHeld)
		if limit := (e.Sec(2.5) / 3).Round(time.Millisecond).String(); !strings.Contains(fmt.Sprint(err), limit+", a third of the TTL") {
			e.Errorf("error does not mention the %v timeout: %v", limit, err)
		}
	})
}

// The wait limit is independent of the TTL.
func TestB143WaitIsIndependentOfTTL(t *testing.T) {
	eachStore(t, waiting, func(e *site) {
		a, b := e.Client(), e.Client()
		la := a.Lock("k", e.TTL(10))
		p := b.StartLock(context.Background(), "k", e.TTLWait(8, 60))
		e.Consistently(e.Sec(20), "b waits", func() bool {
			select {
			case <-p.Done:
				return false
			default:
				return true
			}
		})
		e.Unlock(la)
		e.Unlock(p.Acquired(e.Sec(1)))
	})
}

// Other data stored under a lock name is not reported as a held lock. If a hold is
// overwritten, its former holder does not delete the new value.
func TestB145NotALock(t *testing.T) {
	eachStore(t, waiting, func(e *site) {
		a := e.Client()
		l := a.Lock("k", e.TTL(30))
		e.Remove("k")
		_, err := e.Direct().Try(context.Background(), driver.Request{
			Name: "k", Kind: driver.Mutex, Owner: foreignOwner, TTL: e.Sec(60), NotAfter: time.Now().Add(time.Hour),
		})
		e.NoErr(err)
		before := e.Snapshot("k")
		e.WantErr(l.Unlock(), holdfast.ErrLost)
		e.WantUnchanged("k", before)
	})
}

// foreignOwner is an owner ID in the format that Redisson uses.
const foreignOwner = "285475da-9152-4c83-822a-67ee2f116a79:52"

// Lock names are used verbatim, so no two collide, not even a name and its hash.
func TestB147NamesNeverCollide(t *testing.T) {
	eachStore(t, busy|longTTL, func(e *site) {
		a, b := e.Client(), e.Client()
		n := e.Rounds(2500, 10_000)
		if e.Bounds.Fast {
			n = e.Rounds(5000, 1_000_000)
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
			l, err := a.Mutex(name, e.TTL(10_000)).TryLock(context.Background())
			if err != nil {
				e.Fatalf("lock %.40q: %v", name, err)
			}
			defer l.Unlock()
		}
		b.WantErrHeld(long)
		before := len(a.Net.Calls())
		for _, size := range []int{0, driver.MaxNameBytes + 1, 64 << 10} {
			_, err := a.Mutex(strings.Repeat("x", size), nil).TryLock(context.Background())
			e.WantErr(err, holdfast.ErrInvalid)
		}
		if len(a.Net.Calls()) != before {
			e.Error("an invalid name was sent to the store")
		}
	})
}
