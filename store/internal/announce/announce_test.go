package announce

import (
	"fmt"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdfast-go/holdfast/internal/task"
)

// A log records the calls of Notes when they return.
type log struct {
	start   time.Time
	latency time.Duration
	mu      sync.Mutex
	calls   []string
}

func (l *log) write(waits []Wait, ttl time.Duration) {
	call := fmt.Sprint("write ", len(waits))
	if ttl == 0 {
		call = fmt.Sprint("delete ", len(waits))
	}
	time.Sleep(l.latency)
	l.mu.Lock()
	defer l.mu.Unlock()
	l.calls = append(l.calls, fmt.Sprint(time.Since(l.start), " ", call))
}

func wantCalls(t *testing.T, latency time.Duration, use func(*Set), want ...string) {
	synctest.Test(t, func(t *testing.T) {
		l, tasks := &log{start: time.Now(), latency: latency}, task.NewGroup()
		s := NewSet(tasks, l.write)
		use(s)
		s.Finish(t.Context())
		l.mu.Lock()
		if !slices.Equal(l.calls, want) {
			t.Errorf("got %q, want %q", l.calls, want)
		}
		l.mu.Unlock()
		tasks.Stop()
		tasks.Wait()
	})
}

func waitFor(s *Set, d time.Duration) {
	defer s.Begin(Wait{Since: time.Now()})()
	time.Sleep(d)
}

func TestShortWaitsCostNothing(t *testing.T) {
	wantCalls(t, 0, func(s *Set) {
		for range 100 {
			waitFor(s, minAge-time.Millisecond)
		}
	})
}

func TestWaitsShareRefreshes(t *testing.T) {
	wantCalls(t, 0, func(s *Set) {
		go waitFor(s, 6*time.Second)
		time.Sleep(1200 * time.Millisecond)
		waitFor(s, 9*time.Second)
		time.Sleep(time.Minute)
	}, "1s write 1", "2s write 1", "5s write 2", "6s delete 1", "9s write 1", "10.2s delete 1")
}

func TestDeletionFollowsWriteInFlight(t *testing.T) {
	wantCalls(t, 100*time.Millisecond, func(s *Set) { waitFor(s, 1050*time.Millisecond) }, "1.1s write 1", "1.2s delete 1")
}

func TestSilentStoreDoesNotDelayClose(t *testing.T) {
	wantCalls(t, time.Hour, func(s *Set) { waitFor(s, 2*time.Second) })
}
