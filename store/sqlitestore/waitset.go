package sqlitestore

import (
	"container/heap"
	"math"
	"sync"
	"time"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/task"
	"github.com/holdfast-go/holdfast/store/sqlitestore/internal/pipe"
)

// waiter is the state of one call to Watch for a ticket.
type waiter struct {
	name, owner string
	key         pipe.Message
	kind        driver.Kind
	resting     string // the owner of the tombstone that Try reported, if any
	wake        func()

	// After waitSet.add, only the goroutine that runs the checks uses this field.
	position int

	// waitSet.mu guards these fields.
	due       int64         // instant of the next check
	index     int           // in waitSet.schedule
	files     []string      // the wake file and then liveness files, if watched
	alerted   bool          // it received a pipe.Watch message
	exiting   string        // the liveness file with the latest event
	exitDelay time.Duration // see flockReleaseDelay; 0 unless a holder may be exiting
	pollDelay time.Duration // the last result of nextPoll
	polledAt  int           // the position at that time
}

func newWaiter(r driver.Request, b *driver.Busy, wake func()) *waiter {
	w := &waiter{
		name: r.Name, owner: r.Owner, key: pipe.Key(r.Name, r.Owner), kind: r.Kind,
		wake: wake, position: b.Position,
	}
	if b.Resting && !b.Reserved {
		w.resting = b.Owner
	}
	return w
}

// never is the due time of a waiter that has no check scheduled.
const never = math.MaxInt64

// waitSet holds the waiters of an openDB and delivers notifications to them. It starts one
// goroutine that reads the pipe and one for checks and refreshes, each on first use.
type waitSet struct {
	odb   *openDB
	tasks *task.Group // stopped under mu

	mu       sync.Mutex   // guards the following
	pipe     *pipe.Reader // nil if not open
	byKey    map[pipe.Message]*waiter
	byFile   map[string]map[*waiter]struct{}
	schedule waiterHeap
	timer    *time.Timer  // fires when a check is due; nil before the first ticket or waiter
	received [1024]uint32 // number of messages, by their low bits

	tickets      map[pipe.Message]ownTicket
	refreshAt    int64       // instant of the next refresh
	refreshTimer *time.Timer // fires then
}

func newWaitSet(odb *openDB) *waitSet {
	return &waitSet{
		odb: odb, tasks: task.NewGroup(), tickets: map[pipe.Message]ownTicket{}, refreshAt: never,
		byKey: map[pipe.Message]*waiter{}, byFile: map[string]map[*waiter]struct{}{},
	}
}

// startLocked starts the checks and refreshes if necessary.
func (s *waitSet) startLocked() {
	if s.timer == nil {
		s.timer, s.refreshTimer = time.NewTimer(never), time.NewTimer(never)
		s.tasks.Go(func() { s.runChecks(s.tasks.Context()) })
	}
}

// openPipe opens the client's pipe if necessary. If that fails, waiters poll.
func (s *waitSet) openPipe() {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.pipe != nil || s.tasks.Stopped() {
		return
	}
	r, err := pipe.Create(s.odb.store.dir, s.odb.liveness.ID)
	if err != nil {
		return
	}
	s.pipe = r
	s.tasks.Go(func() {
		r.Receive(s.onMessage, s.checkAll)
		s.mu.Lock()
		defer s.mu.Unlock()
		r.Close()
		pipe.Remove(s.odb.store.dir, s.odb.liveness.ID)
		s.pipe = nil
	})
}

// messageCounts returns a counter for each kind of message to key, which shows whether one
// arrived between Try and Watch. Keys share counters, which can cause a spurious wake-up.
func (s *waitSet) messageCounts(key pipe.Message) [2]uint32 {
	s.mu.Lock()
	defer s.mu.Unlock()
	return [2]uint32{*s.counter(key | pipe.Retry), *s.counter(key | pipe.Watch)}
}

func (s *waitSet) counter(m pipe.Message) *uint32 {
	return &s.received[m%pipe.Message(len(s.received))]
}

// add starts the wait of w, whose Try saw a hold with the given time left.
func (s *waitSet) add(w *waiter, last *seen, left time.Duration) {
	var files []string
	if w.position <= 1 {
		files = s.odb.notifier.WatchLock(w.name, last.holder)
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.tasks.Stopped() || *s.counter(w.key | pipe.Retry) != last.messages[pipe.Retry] {
		w.wake()
		return
	}
	s.startLocked()
	if other := s.byKey[w.key]; other != nil {
		s.wakeLocked(other)
	}
	s.byKey[w.key], w.due = w, never
	heap.Push(&s.schedule, w)
	s.setFilesLocked(w, files)
	w.alerted = *s.counter(w.key | pipe.Watch) != last.messages[pipe.Watch]
	if w.position <= 1 || w.alerted {
		left = min(left, s.odb.store.timing.first) // file events since Try were missed
	}
	if w.kind == driver.Permit || w.kind == driver.Read && last.owner == readersOwner {
		left = min(left, s.odb.store.timing.first) // the check finds the clients to watch
	}
	s.planLocked(w, last.at, left)
}

func (s *waitSet) remove(w *waiter) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.removeLocked(w)
	if t, ok := s.tickets[w.key]; ok {
		t.used = s.odb.clock.Now()
		s.tickets[w.key] = t
	}
}

func (s *waitSet) removeLocked(w *waiter) {
	if s.byKey[w.key] == w {
		delete(s.byKey, w.key)
		heap.Remove(&s.schedule, w.index)
		s.setFilesLocked(w, nil)
	}
}

func (s *waitSet) wakeLocked(w *waiter) {
	s.removeLocked(w)
	w.wake()
}

func (s *waitSet) setFilesLocked(w *waiter, files []string) {
	for _, file := range w.files {
		if delete(s.byFile[file], w); len(s.byFile[file]) == 0 {
			delete(s.byFile, file)
		}
	}
	w.files = files
	for _, file := range files {
		if s.byFile[file] == nil {
			s.byFile[file] = map[*waiter]struct{}{}
		}
		s.byFile[file][w] = struct{}{}
	}
}

// checkByLocked schedules a check of w for the given instant, unless one is due earlier.
func (s *waitSet) checkByLocked(w *waiter, due int64) {
	if due >= w.due {
		return
	}
	w.due = due
	if heap.Fix(&s.schedule, w.index); w.index == 0 {
		s.timer.Reset(time.Duration(due - s.odb.clock.Now()))
	}
}

func (s *waitSet) onMessage(m pipe.Message) {
	s.mu.Lock()
	defer s.mu.Unlock()
	*s.counter(m)++
	switch w := s.byKey[m&^pipe.Watch]; {
	case w == nil:
	case m&pipe.Watch == 0:
		s.wakeLocked(w)
	default:
		w.alerted = true
		s.checkByLocked(w, s.odb.clock.Now()+int64(s.odb.store.timing.first))
	}
}

// onFile checks the waiters that watch file.
func (s *waitSet) onFile(file string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	now := s.odb.clock.Now()
	for w := range s.byFile[file] {
		if file != w.files[0] {
			w.exiting, w.exitDelay = file, flockReleaseDelay
		}
		s.checkByLocked(w, now)
	}
}

// checkAll checks all waiters, because notifications may have been lost.
func (s *waitSet) checkAll() {
	s.mu.Lock()
	defer s.mu.Unlock()
	now := s.odb.clock.Now()
	for _, w := range s.byKey {
		s.checkByLocked(w, now)
	}
}

// close wakes all waiters, removes the pipe and waits for the goroutines.
func (s *waitSet) close() {
	s.mu.Lock()
	s.tasks.Stop()
	for _, w := range s.byKey {
		s.wakeLocked(w)
	}
	if s.pipe != nil {
		s.pipe.Close()
	}
	s.mu.Unlock()
	s.tasks.Wait()
}

// waiterHeap implements heap.Interface. It orders waiters by their next check.
type waiterHeap []*waiter

func (h waiterHeap) Len() int           { return len(h) }
func (h waiterHeap) Less(i, j int) bool { return h[i].due < h[j].due }

func (h waiterHeap) Swap(i, j int) {
	h[i], h[j] = h[j], h[i]
	h[i].index, h[j].index = i, j
}

func (h *waiterHeap) Push(x any) {
	w := x.(*waiter)
	w.index = len(*h)
	*h = append(*h, w)
}

func (h *waiterHeap) Pop() any {
	last := len(*h) - 1
	w := (*h)[last]
	(*h)[last], *h = nil, (*h)[:last]
	return w
}
