package api

import (
	"context"
	"testing/synctest"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/driver/drivertest"
)

// noNotAfterStore ignores Request.NotAfter, so it accepts late requests.
type noNotAfterStore struct{ driver.Store }

func (s noNotAfterStore) Try(ctx context.Context, r driver.Request) (driver.Grant, error) {
	r.NotAfter = time.Time{}
	return s.Store.Try(ctx, r)
}

// lostReply returns a fault in which the store executes the request but the caller
// sees a broken connection. Duplicates arrive after the given delays.
func lostReply(again ...time.Duration) drivertest.Fault {
	return drivertest.Fault{LoseReply: true, Err: driver.ErrUnknown, Again: again}
}

// lostRequest is a fault in which the connection breaks before the request arrives.
var lostRequest = drivertest.Fault{LoseRequest: true, Err: driver.ErrUnknown}

// delayRenewals delays the replies to c's renewals.
func (c *client) delayRenewals(d time.Duration) {
	c.net.Plan(func(call drivertest.Call) drivertest.Fault {
		if call.Method == drivertest.Renew {
			return drivertest.Fault{After: d}
		}
		return drivertest.Fault{}
	})
}

// heal ends c's lasting faults.
func (c *client) heal() {
	c.net.Plan(nil)
	c.net.Heal()
	c.net.Thaw()
}

// warmUp makes c's first contact with the store. After that, Lock retries failed
// requests.
func (e *env) warmUp(c *client) {
	e.Helper()
	e.unlock(e.lock(c, "first contact", nil))
	synctest.Wait()
}

// sleepTo sleeps until d after start and then waits for all goroutines to block.
func (e *env) sleepTo(start time.Time, d time.Duration) {
	synctest.Sleep(time.Until(start.Add(d)))
}

// dropHold deletes c's hold on name from the store without notifying c.
func (e *env) dropHold(c *client, name string) {
	e.Helper()
	s := e.srv.Store()
	defer s.Close(context.Background())
	for _, call := range c.calls(drivertest.Try) {
		if call.Name != name {
			continue
		}
		r, err := s.Release(context.Background(), driver.Hold{Name: name, Kind: driver.Mutex, Owner: call.Owner})
		if err != nil {
			e.Fatal(err)
		}
		if r.Freed {
			return
		}
	}
	e.Fatalf("client has no hold on %q", name)
}

// wantEndsAt fails the test unless l's context ends exactly d after start with the
// given cause.
func (e *env) wantEndsAt(l *holdfast.Lease, start time.Time, d time.Duration, cause error) {
	e.Helper()
	select {
	case <-l.Context().Done():
	case <-time.After(time.Until(start.Add(d + time.Minute))):
		e.Fatalf("lease is still valid a minute after its expected end at %v", d)
	}
	if got := time.Since(start); got != d {
		e.Errorf("the lease ended after %v, want %v", got, d)
	}
	e.wantErr(context.Cause(l.Context()), cause)
	e.wantErr(l.Check(), cause)
	synctest.Wait() // let the observer run
}

// withProfile is a store with a modified Profile.
type withProfile struct {
	driver.Store
	change func(*driver.Profile)
}

func (s withProfile) Profile() driver.Profile {
	p := s.Store.Profile()
	s.change(&p)
	return p
}
