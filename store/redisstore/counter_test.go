package redisstore_test

import (
	"strconv"
	"sync"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
)

const (
	counters = 8
	each     = 200
)

// TestCounter: eight processes add to a number many times each, by reading it and
// writing it back under the lock. No update is lost.
func TestCounter(t *testing.T) {
	onEachLayout(t, redistest.Spec{}, func(s *site) {
		n := testutil.Rounds(s, 10, each)
		start := time.Now()
		if got := s.count("count", n); got != counters*n {
			s.Errorf("the counter is %d, want %d", got, counters*n)
		}
		s.Logf("%v for each of %d", time.Since(start)/time.Duration(counters*n), counters*n)
	})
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
