package queue

import (
	"testing"
	"time"

	"github.com/holdfast-go/holdfast/driver"
)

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
