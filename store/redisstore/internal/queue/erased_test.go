package queue

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdfast-go/holdfast/driver"
)

// The waiter may be cut off between the message and its request.
func TestHandOffIsEvidenceOnlyUntilItExpires(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := &Client{tickets: map[string]*ticket{"o": {kind: driver.Mutex, life: FirstTerm, answered: time.Now()}}}
		c.receive("o grant 0 7 0")
		if time.Sleep(FirstTerm - 1); !c.WasGrantedMutex("o") {
			t.Error("the reservation does not count")
		}
		if time.Sleep(time.Nanosecond); c.WasGrantedMutex("o") {
			t.Error("the reservation counts after its expiry")
		}
	})
}

// A paused waiter reads the message when the lock may long have another holder.
func TestExpiredHandOffIsNoEvidence(t *testing.T) {
	for age, want := range map[time.Duration]bool{0: true, 2 * time.Hour: false} {
		c := &Client{tickets: map[string]*ticket{
			"o": {kind: driver.Mutex, life: time.Hour, request: 2, answeredRequest: 1, answered: time.Now().Add(-age), flags: flags{grantable: grantable}},
		}}
		c.receive("o grant 1 7 0")
		if got := c.WasGrantedMutex("o"); got != want {
			t.Errorf("after %v, WasGrantedMutex = %t", age, got)
		}
	}
}

func TestWaiterVouchesForAHolderOnlyUntilItsExpiry(t *testing.T) {
	const owner = "00000000-0000-4000-8000-000000000000:10000000000"
	sent := time.Now()
	seen := lastSeenIn(&driver.Busy{Owner: owner, Token: 7, Left: time.Minute}, sent)
	for after, want := range map[time.Duration]string{time.Minute - 1: owner, time.Minute: ""} {
		if got := seen.HolderAt(sent.Add(after)); got != want {
			t.Errorf("after %v, the holder is %q", after, got)
		}
	}
}

// A lower token must remain a sign of lost data.
func TestRefreshOnlyRaisesTheToken(t *testing.T) {
	for token, want := range map[int64]int64{6: 7, 8: 8} {
		r := refresh{ticket: &ticket{seen: LastSeen{Token: 7}}}
		new(Client).refreshed(r, place{position: 1, token: token})
		if got := r.ticket.seen.Token; got != want {
			t.Errorf("a refresh with token %d has left %d", token, got)
		}
	}
}
