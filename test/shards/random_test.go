package shards

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast/internal/testutil"
)

// A storm draws faults for a simulation.
type storm struct {
	simulation
	rand    *rand.Rand
	failing sync.Map // the keys are [2]int{worker, shard}, with everyone as a wildcard
}

const everyone = -1

func (s *storm) duration(limit time.Duration) time.Duration {
	return 1 + time.Duration(s.rand.Int64N(int64(limit)))
}

// anyWorker returns the ID of a live worker.
func (s *storm) anyWorker() int { return slices.Sorted(maps.Keys(s.live))[s.rand.IntN(len(s.live))] }

func (s *storm) join() {
	id, stopping := s.started, []time.Duration{1, s.duration(2 * slowStop)}[s.rand.IntN(2)]
	s.live[id] = s.spawnWith(id, func(func()) behavior {
		return behavior{
			stopping: func() time.Duration { return stopping },
			start: func(shard int) error {
				for _, key := range [][2]int{{id, shard}, {everyone, shard}, {id, everyone}} {
					if _, fails := s.failing.Load(key); fails {
						return errBadRow
					}
				}
				return nil
			},
		}
	})
	s.started++
}

func (s *storm) strike() {
	switch s.rand.IntN(9) {
	case 0, 1:
		for range 1 + s.rand.IntN(3) {
			s.join()
		}
	case 2:
		s.remove(s.anyWorker()).leave()
	case 3:
		s.remove(s.anyWorker()).kill()
	case 4:
		s.add(1, crashes)
		s.watch(s.duration(2*ttl), func() { s.restartIfEnded(crashes) })
		s.remove(s.started - 1).kill()
	case 5:
		worker, shard := s.anyWorker(), s.rand.IntN(s.shards)
		s.failing.Store([][2]int{{worker, shard}, {everyone, shard}, {worker, everyone}}[s.rand.IntN(3)], true)
	case 6:
		s.outage(s.duration(2 * ttl))
	case 7:
		cutOff := s.live[s.anyWorker()]
		cutOff.freeze()
		time.Sleep(s.duration(2 * ttl))
		cutOff.thaw()
	case 8:
		leaving := s.remove(s.anyWorker())
		leaving.leave()
		time.Sleep(s.duration(ttl))
		leaving.kill()
	}
	if len(s.live) == 0 {
		s.join()
	}
}

// The seed selects the faults. The workers' own pauses and searches differ from run to run.
func TestGroupSettlesAfterRandomFaults(t *testing.T) {
	for seed := range testutil.Rounds(t, 6, 100) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			r := rand.New(rand.NewPCG(uint64(seed), 0))
			simulate(t, []int{3, 8, 24, 29}[r.IntN(4)], func(sim simulation) {
				s := &storm{simulation: sim, rand: r}
				defer s.checkExclusion(s.T)
				s.join()
				for range 12 {
					s.strike()
					time.Sleep(s.duration(ttl / 2))
				}
				s.failing.Clear()
				// A dead worker's permit expires, and then a slow stop may follow the one in progress.
				time.Sleep(2*ttl + 4*slowStop)
				s.step("rest", 0, 0, func() { time.Sleep(2 * ttl) })
			})
		})
	}
}
