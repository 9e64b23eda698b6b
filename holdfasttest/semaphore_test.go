package holdfasttest_test

import (
	"errors"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/holdfasttest"
)

func TestFaultsReachEveryPermit(t *testing.T) {
	for want, fault := range map[error]func(*holdfasttest.Lab, string) bool{
		holdfast.ErrLost: (*holdfasttest.Lab).Lose, holdfast.ErrRevoked: (*holdfasttest.Lab).Revoke,
	} {
		inLab(t, func(t *testing.T, lab *holdfasttest.Lab, a, b *holdfasttest.Client) {
			first, _ := a.Semaphore("k", 3, nil).Acquire(t.Context(), 2)
			second, _ := b.Semaphore("k", 3, nil).Acquire(t.Context(), 1)
			if !fault(lab, "k") {
				t.Error("the semaphore was not held")
			}
			time.Sleep(11 * time.Second) // until the next renewal
			for _, l := range []*holdfast.Lease{first, second} {
				if err := l.Check(); !errors.Is(err, want) {
					t.Errorf("Check() = %v, want %v", err, want)
				}
				_ = l.Unlock()
			}
		})
	}
}
