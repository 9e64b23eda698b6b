//go:build soak && unix

package losses

import (
	"context"
	"fmt"
	"math/rand/v2"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/sample"
)

// Three clients share twelve names through ten faults of one sort. Their jobs ignore the end of
// a lease, so each needs up to three seconds to stop.
func TestRepeatedFaultsAdmitNoSecondHolder(t *testing.T) {
	t.Parallel()
	const lag = 500 * time.Millisecond // the writes of this time are lost
	for _, x := range []struct {
		name          string
		deploy, fault func(*site)
	}{
		{"crashes", lone, func(s *site) {
			s.master.Do("SAVE")
			time.Sleep(lag)
			s.crash()
		}},
		{"empty restarts", lone, (*site).restartEmpty},
		{"flushes", lone, (*site).flush},
		{"failovers behind an address", managed, func(s *site) {
			s.stream.DropReplies()
			time.Sleep(lag)
			s.master.Wipe()
			s.promote()
			s.standby.Restart()
			s.replicate()
		}},
		{"failovers with Sentinel", sentinel(1), func(s *site) {
			old := s.master
			s.awaitSentinel()
			s.group.DisconnectReplicas(old)
			time.Sleep(lag)
			old.Kill()
			s.master = s.group.Failover() // The jobs would end before the sentinels noticed.
			s.master.Do("CONFIG", "SET", "repl-diskless-sync-delay", 0)
			s.group.Rejoin(old)
		}},
	} {
		for _, v := range sample.Pick(t.Name()+x.name, 1, []variant{{}, {stringLayout: true}}) {
			t.Run(x.name+"/"+choose(v.stringLayout, "string", "hash"), func(t *testing.T) { longRun(newSite(t, v, x.deploy), x.fault) })
		}
	}
}

func longRun(s *site, fault func(*site)) {
	const clock = "04:05.000"
	type job struct {
		kind
		weight int
	}
	jobs := [][]job{
		{{mutex, capacity}, {fair, capacity}},
		{{permits(1), capacity / 3}, {permits(2), 2 * capacity / 3}},
		{{leader, capacity}},
	}
	if !s.stringLayout {
		jobs = append(jobs, []job{{reader, 1}, {writer, capacity}})
	}
	var (
		working               = ledger{jobs: map[string]map[*string]int{}}
		holds, lost, overlaps atomic.Int64
		faults                []string
		wg                    sync.WaitGroup
	)
	ctx, cancel := context.WithCancel(s.Context())
	defer func() {
		cancel()
		wg.Wait()
		s.Logf("%d holds through the faults at %v: %d lost, %d overlaps", holds.Load(), faults, lost.Load(), overlaps.Load())
		if lost.Load() == 0 {
			s.Error("the faults have cost no lock")
		}
	}()
	for i := range 3 {
		c := s.client()
		for j := range 6 {
			random := rand.New(rand.NewPCG(sample.Seed(), uint64(i<<8|j)))
			wg.Go(func() {
				for sleep(ctx, 10*time.Millisecond) {
					n := random.IntN(12)
					choices := jobs[n%len(jobs)]
					job, name := choices[random.IntN(len(choices))], fmt.Sprint("job", n)
					wait := time.Duration(random.IntN(2)) * 300 * time.Millisecond
					l, err := job.kind(ctx, call{Client: c, name: name, ttl: 9 * time.Second, wait: wait})
					if err != nil {
						continue
					}
					holds.Add(1)
					story := fmt.Sprintf("client %d got %s at %s", i, l.Kind(), time.Now().Format(clock))
					if others := working.enter(name, &story, job.weight); others != nil {
						overlaps.Add(1)
						s.Errorf("%s: %s, although %q", name, story, others)
					}
					longest := choose(random.IntN(8) == 0, 3000, 60)
					time.Sleep(time.Duration(20+random.IntN(longest-20)) * time.Millisecond)
					working.leave(name, &story)
					if l.Unlock() != nil {
						lost.Add(1)
					}
				}
			})
		}
	}
	recovered := func() {
		time.Sleep(pause + time.Second)
		goal := holds.Load() + 20
		testutil.Eventually(s, "locks are granted", func() bool { return holds.Load() >= goal })
	}
	for range testutil.Rounds(s, 10, 10) {
		recovered()
		fault(s)
		faults = append(faults, time.Now().Format(clock))
	}
	recovered()
}

// The jobs of a name overlap if their weights add up to more than capacity.
const capacity = 60

// A ledger has the descriptions and weights of the running jobs of each name.
type ledger struct {
	mu   sync.Mutex
	jobs map[string]map[*string]int
}

// enter records a job. If that overlaps with others, it returns their descriptions.
func (l *ledger) enter(name string, job *string, weight int) (others []string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.jobs[name] == nil {
		l.jobs[name] = map[*string]int{}
	}
	total := weight
	for other, weight := range l.jobs[name] {
		others, total = append(others, *other), total+weight
	}
	l.jobs[name][job] = weight
	return choose(total > capacity, others, nil)
}

func (l *ledger) leave(name string, job *string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	delete(l.jobs[name], job)
}
