package redisstore

import (
	"testing"
	"time"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/pubsub"
)

// A waiter polls even a lock with a long TTL, so that it notices a deleted key.
func TestFallbackPoll(t *testing.T) {
	s, err := NewStore(newClient(t, redistest.Shared(t)), nil)
	if err != nil {
		t.Fatal(err)
	}
	defer s.Close(t.Context())
	day := 24 * time.Hour
	for range 1000 {
		if d := s.maxSleep(&driver.Busy{Kind: driver.Mutex, Left: day}, time.Now().Add(day), 0, true); d < pollFallback/2 || d >= 2*pollFallback {
			t.Fatalf("maxSleep = %v, want about %v", d, pollFallback)
		}
	}
}

// A waiter polls faster while other libraries pass the lock among themselves. At the
// slower rate it would rarely get the lock.
func TestPollsWhilePeersTakeTurns(t *testing.T) {
	const holdfastOwner = "285475da-9152-4c83-822a-67ee2f116a79:1234567890123456789"
	s := &Store{subscriber: new(pubsub.Subscriber)}
	var topic pubsub.Topic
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
		if got := s.pollInterval(&topic, x.holder); got != x.want {
			t.Errorf("%d: pollInterval(%q) = %v, want %v", i, x.holder, got, x.want)
		}
	}
}
