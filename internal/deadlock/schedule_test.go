package deadlock_test

import (
	"context"
	"errors"
	"math/rand/v2"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/driver/drivertest"
	"github.com/holdfast-go/holdfast/internal/testutil"
)

// TestSchedules runs workers that nest locks in any order, over a network that loses, delays
// and repeats the detector's requests. A model tells which schedules had a cycle.
func TestSchedules(t *testing.T) {
	var acyclic, recorded, cyclic, reported int
	for seed, want := uint64(0), testutil.Rounds(t, 200, 10_000); acyclic < want; seed++ {
		inBubble(t, func(e *env) {
			hadCycle, wasRecorded, wasReported := runSchedule(e, seed)
			switch {
			case hadCycle && wasReported:
				cyclic, reported = cyclic+1, reported+1
			case hadCycle:
				cyclic++
			case wasReported:
				e.Errorf("seed %d: a deadlock was reported, but there was none", seed)
			case wasRecorded:
				acyclic, recorded = acyclic+1, recorded+1
			default:
				acyclic++
			}
		})
		if t.Failed() {
			return
		}
	}
	t.Logf("%d schedules without a cycle, %d of them with recorded waits; %d with a cycle, %d of them reported", acyclic, recorded, cyclic, reported)
	if recorded < acyclic/2 || reported == 0 {
		t.Error("the schedules do not exercise the detector")
	}
}

var scheduleFaults = []drivertest.Fault{
	{},
	{},
	{},
	{},
	{LoseRequest: true},
	{LoseReply: true},
	{Before: 5 * time.Second},
	{After: 2 * time.Second},
	{Again: []time.Duration{time.Second, 10 * time.Second}},
}

func runSchedule(e *env, seed uint64) (hadCycle, wasRecorded, wasReported bool) {
	rng := rand.New(rand.NewPCG(seed, 0))
	m := &model{holds: map[int][]use{}, waits: map[int]use{}}
	var c *client
	var workers sync.WaitGroup
	for id := range 3 + rng.IntN(2) {
		if c == nil || rng.IntN(4) > 0 {
			c = e.open("", holdfast.DeadlockPolicy(rng.IntN(2)))
			faults, faulty := rng.Perm(len(scheduleFaults)), rng.IntN(3) == 0
			c.net.Plan(func(call drivertest.Call) drivertest.Fault {
				if faulty && slices.Contains([]drivertest.Method{drivertest.Put, drivertest.Get, drivertest.Inspect}, call.Method) {
					return scheduleFaults[faults[call.N%len(faults)]]
				}
				return drivertest.Fault{}
			})
		}
		w := &worker{id: id, client: c, model: m, rng: rand.New(rand.NewPCG(seed, uint64(id)+1))}
		workers.Go(func() { w.run(e.ctx, 0) })
	}
	ctx, stop := context.WithCancel(e.ctx)
	go func() { workers.Wait(); stop() }()
	operator := e.open("", report)
	for ctx.Err() == nil {
		time.Sleep(2 * time.Second)
		found, _ := operator.Deadlocks(e.ctx)
		wasReported = wasReported || len(found) > 0
	}
	_, events, _ := e.outcome(0)
	wasRecorded = slices.ContainsFunc(e.clients, func(c *client) bool { return len(c.net.Calls(drivertest.Put)) > 0 })
	return m.hadCycle, wasRecorded, wasReported || len(events) > 0 || m.broken
}

// A use is a way to hold one of the locks. A mutex is a semaphore of one permit to the model.
type use struct {
	name           string
	permits, limit int
	reader         bool
}

var uses = []use{{"a", 1, 1, false}, {"b", 1, 1, false}, {"c", 1, 1, false}, {"rw", 1, 1, false}, {"rw", 1, 1, true}, {"s", 1, 2, false}}

type worker struct {
	id     int
	client *client
	model  *model
	rng    *rand.Rand
}

// run tries a few locks one after another, and more of them under each.
func (w *worker) run(ctx context.Context, depth int) {
	for range 2 - depth/2 {
		time.Sleep(w.duration(4 * time.Second))
		u := uses[w.rng.IntN(len(uses))]
		if u.limit == 1 && w.model.has(w.id, u.name) {
			continue
		}
		w.model.wait(w.id, u)
		err := w.lock(u, time.Second+w.duration(30*time.Second))(ctx, func(ctx context.Context, _ *holdfast.Lease) error {
			w.model.acquire(w.id, u)
			defer w.model.release(w.id)
			if depth < 2 && w.rng.IntN(3) > depth {
				w.run(ctx, depth+1)
			}
			time.Sleep(w.duration(8 * time.Second))
			return nil
		})
		w.model.stopWaiting(w.id, errors.Is(err, holdfast.ErrDeadlock))
	}
}

func (w *worker) duration(limit time.Duration) time.Duration {
	return time.Duration(w.rng.Int64N(int64(limit)))
}

func (w *worker) lock(u use, wait time.Duration) lock {
	rw := w.client.RWMutex(u.name, &holdfast.RWMutexOptions{Wait: wait})
	switch {
	case u.reader:
		return rw.RDo
	case u.name == "rw":
		return rw.Do
	case u.limit > 1:
		s := w.client.Semaphore(u.name, u.limit, &holdfast.SemaphoreOptions{Wait: wait})
		return func(ctx context.Context, fn work) error { return s.Do(ctx, u.permits, fn) }
	}
	return w.client.Mutex(u.name, &holdfast.MutexOptions{Wait: wait}).Do
}

// model knows what each worker holds and waits for.
type model struct {
	mu       sync.Mutex
	holds    map[int][]use
	waits    map[int]use
	hadCycle bool
	broken   bool // a call failed with ErrDeadlock
}

func (m *model) has(id int, name string) bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	return slices.ContainsFunc(m.holds[id], func(u use) bool { return u.name == name })
}

// wait records a wait. There is a cycle unless the workers can finish in some order.
func (m *model) wait(id int, u use) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.waits[id] = u
	finished := map[int]bool{}
	for range len(m.waits) {
		for id, u := range m.waits {
			finished[id] = m.available(u, finished)
		}
	}
	for id := range m.waits {
		m.hadCycle = m.hadCycle || !finished[id]
	}
}

// available reports whether u can be granted once the finished and the running workers have
// released their locks.
func (m *model) available(u use, finished map[int]bool) bool {
	writerWaits, used := false, 0
	for id, wanted := range m.waits {
		writerWaits = writerWaits || wanted.name == u.name && !wanted.reader
		for _, held := range m.holds[id] {
			if held.name == u.name && !finished[id] {
				used += held.permits
				writerWaits = writerWaits || !held.reader
			}
		}
	}
	return used+u.permits <= u.limit || u.reader && !writerWaits
}

func (m *model) acquire(id int, u use) {
	m.mu.Lock()
	defer m.mu.Unlock()
	delete(m.waits, id)
	m.holds[id] = append(m.holds[id], u)
}

func (m *model) release(id int) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.holds[id] = m.holds[id][:len(m.holds[id])-1]
}

func (m *model) stopWaiting(id int, broken bool) {
	m.mu.Lock()
	defer m.mu.Unlock()
	delete(m.waits, id)
	m.broken = m.broken || broken
}
