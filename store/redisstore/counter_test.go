package redisstore_test

import (
	"strconv"
	"sync"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
	"github.com/holdfast-go/holdfast/store/redisstore"
)

const (
	counters = 8
	each     = 200
)

// TestCounter: eight processes add to a number 200 times each, by reading it and
// writing it back under the lock. No update is lost.
func TestCounter(t *testing.T) {
	onEachLayout(t, redistest.Spec{}, func(s *site) {
		n := rounds(s, each)
		start := time.Now()
		if got := s.count("count", n); got != counters*n {
			s.Errorf("the counter is %d, want %d", got, counters*n)
		}
		s.Logf("%v for each of %d", time.Since(start)/time.Duration(counters*n), counters*n)
	})
}

// TestCounterWithoutLock: without it some are, so that TestCounter can fail.
func TestCounterWithoutLock(t *testing.T) {
	t.Parallel()
	s := newSite(t, redistest.Start(t, redistest.Spec{}), redisstore.HashLayout)
	if got := s.count("count-without-lock", each); got >= counters*each {
		t.Errorf("the counter is %d: no update was lost", got)
	}
}

// count lets the processes count to the number, and returns what they got.
func (s *site) count(job string, times int) int {
	s.Helper()
	s.Do("SET", "count", 0)
	var ps []*process
	for range counters {
		ps = append(ps, s.worker(job, int64(times)))
	}
	for _, p := range ps { // so that none has done before another begins
		p.says("ready")
	}
	var all sync.WaitGroup
	for _, p := range ps {
		_ = p.in.Close()
		all.Go(func() {
			if said, err := p.wait(); err != nil {
				s.Errorf("%v: %s", err, said)
			}
		})
	}
	all.Wait()
	got, err := strconv.Atoi(s.Do("GET", "count").(string))
	if err != nil {
		s.Fatal(err)
	}
	return got
}

// TestKilledHolder: after kill -9 of the holder the next one enters when its TTL
// is over: no earlier than the server said at the kill, and within a second.
func TestKilledHolder(t *testing.T) {
	const ttl = 3 * time.Second
	onEachLayout(t, redistest.Spec{}, func(s *site) {
		next := s.open()
		p := s.process(ttl)
		type entry struct {
			at  time.Time
			err error
		}
		entered := make(chan entry)
		go func() {
			_, err := next.Mutex("held", &holdfast.MutexOptions{TTL: ttl}).Lock(within(s))
			entered <- entry{wall(), err}
		}()
		s.subscribed(s.channel("held"))
		// Just after a renewal, so that none is under way at the kill.
		s.until("renewed", func() bool { return s.left("held") < ttl-ttl/4 })
		s.until("renewed", func() bool { return s.left("held") > ttl-ttl/8 })
		p.kill()
		before := wall()
		left := s.left("held")
		after := wall()
		stalls := stopwatch(s)
		e := <-entered
		if e.err != nil {
			s.Fatal(e.err)
		}
		if early := before.Add(left - time.Millisecond).Sub(e.at); early > 0 {
			s.Errorf("the next one entered %v before the TTL was over", early)
		}
		if late := e.at.Sub(after.Add(left)); late > time.Second+stalls() {
			s.Errorf("the next one entered %v after the TTL was over, while this machine stalled for %v", late, stalls())
		} else {
			s.Logf("entered %v after the TTL was over", late)
		}
	})
}

// wall is the time by the clock that servers count TTLs on. It is set right now and
// then, by some milliseconds, which the monotonic clock does not show.
func wall() time.Time { return time.Now().Round(0) }

// left is what is left of a lock's life.
func (s *site) left(name string) time.Duration {
	s.Helper()
	return time.Duration(s.pttl(s.key(name))) * time.Millisecond
}

// stopwatch returns a function that says for how long, since, this process was
// kept from running, added up: a test that measures time must allow for that.
func stopwatch(t testing.TB) func() time.Duration {
	const beat = 10 * time.Millisecond
	var mu sync.Mutex
	var sum time.Duration
	go func() {
		for last := time.Now(); t.Context().Err() == nil; {
			time.Sleep(beat)
			now := time.Now()
			mu.Lock()
			sum += now.Sub(last) - beat
			mu.Unlock()
			last = now
		}
	}()
	return func() time.Duration {
		mu.Lock()
		defer mu.Unlock()
		return sum
	}
}
