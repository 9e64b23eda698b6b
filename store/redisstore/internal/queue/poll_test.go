package queue

import (
	"testing"
	"time"
)

// A waiter polls even a lock with a long TTL, so that it notices a deleted key.
func TestFallbackPoll(t *testing.T) {
	for range 1000 {
		if d := expiryDelay(24*time.Hour, 0); d < pollFallback/2 || d >= 2*pollFallback {
			t.Fatalf("expiryDelay = %v, want about %v", d, pollFallback)
		}
	}
}

// A waiter polls faster while other libraries pass the lock among themselves. At the
// slower rate it would rarely get the lock.
func TestPollsWhilePeersTakeTurns(t *testing.T) {
	const holdfastOwner = "285475da-9152-4c83-822a-67ee2f116a79:1234567890123456789"
	previous := ""
	for i, x := range []struct {
		holder string
		want   time.Duration
	}{
		{"a", pollUnpublished},
		{"a", pollUnpublished},
		{"b", pollContended},
		{"c", pollContended},
		{"c", pollUnpublished},
		{holdfastOwner, pollUnpublished}, // publishes its release
		{"c", pollContended},
	} {
		if got := unpublishedInterval(x.holder, previous); got != x.want {
			t.Errorf("%d: unpublishedInterval(%q) = %v, want %v", i, x.holder, got, x.want)
		}
		previous = x.holder
	}
}

func TestTicketOutlastsSeveralRefreshes(t *testing.T) {
	if life := min(minLife, FirstTerm); life < 3*refreshInterval {
		t.Errorf("a ticket or a reservation may last %v, but refreshes are %v apart", life, refreshInterval)
	}
}
