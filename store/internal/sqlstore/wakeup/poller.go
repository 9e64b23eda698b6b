package wakeup

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/backoff"
	"github.com/holdfast-go/holdfast/internal/task"
	"github.com/holdfast-go/holdfast/store/internal/sqlstore"
	"github.com/holdfast-go/holdfast/store/internal/sqlstore/conns"
	"github.com/holdfast-go/holdfast/store/internal/sqlstore/erasure"
	"github.com/holdfast-go/holdfast/store/internal/sqlstore/line"
	"github.com/holdfast-go/holdfast/store/internal/sqlstore/send"
)

const (
	// The time between polls is half the age of the newest wait, from minPoll to line.MaxPoll.
	minPoll = 2 * time.Millisecond
	// watchedPoll is the time between polls of names whose release will be notified. It
	// limits the delay if a notification is lost.
	watchedPoll = time.Second
	// pausePerName is the pause after a poll for each of its names.
	pausePerName = 50 * time.Microsecond
	// linger is how long the poller and its listener outlast Poller.used.
	linger = 4 * time.Second
)

type waiter struct {
	name    string
	holder  string
	seen    line.Observation
	wake    func()
	removed bool
	expiry  *time.Timer
	watched int // the value of Poller.listener when a poll found the row Watched

	noSignal bool // the holder's signal has ended, or will not come
}

func signal(c chan<- struct{}) {
	select {
	case c <- struct{}{}:
	default:
	}
}

// A Poller wakes waiters. One goroutine polls for all of them, and another receives
// notifications. A waiter relies on those only after a poll that began while it and the
// listener were both registered, so it cannot miss a release.
type Poller struct {
	backend  sqlstore.Backend
	tasks    *task.Group
	sender   *send.Sender
	scarcity *conns.Scarcity
	guard    *erasure.Guard

	added    chan struct{} // there is a reason to poll at once
	receiver signalReceiver

	mu        sync.Mutex // guards the fields below and each waiter
	waiters   map[string][]*waiter
	values    map[string][]*valueWaiter
	names     map[sqlstore.Digest]string // of waiters and values
	newest    time.Time                  // when the latest wait for a lock began
	used      time.Time                  // when a wait last began, or one for a value ended
	running   bool
	listener  int // identifies the working listener; 0 if there is none
	listeners int // the number of listeners so far

	quickLines map[string]time.Time // when each was last seen
	otherWait  time.Time            // when the client last waited for anything beside them
}

// NewPoller returns a poller without waiters.
func NewPoller(b sqlstore.Backend, tasks *task.Group, sender *send.Sender, scarcity *conns.Scarcity, guard *erasure.Guard) *Poller {
	p := &Poller{
		backend: b, tasks: tasks, sender: sender, scarcity: scarcity, guard: guard,
		added: make(chan struct{}, 1), waiters: make(map[string][]*waiter), values: make(map[string][]*valueWaiter),
		names: make(map[sqlstore.Digest]string),
	}
	p.receiver.next = make(chan *waiter, 1)
	p.receiver.line.init(b, scarcity.HasRoom)
	return p
}

func (p *Poller) watch(name string, b *driver.Busy, wake func()) (stop func()) {
	seen, _ := b.Seen.(line.Observation)
	left := max(b.Left-time.Since(seen.At), 1) // see backoff.Sleep
	w := &waiter{name: name, holder: b.Owner, seen: seen, wake: wake, expiry: time.AfterFunc(left, wake)}
	p.add(w)
	return func() { p.remove(w) }
}

func (p *Poller) add(w *waiter) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.waiters[w.name] = append(p.waiters[w.name], w)
	p.updateDigest(w.name)
	p.newest = time.Now()
	signal(p.added)
	p.keepRunning()
}

// keepRunning starts the goroutine if necessary. The caller holds p.mu.
func (p *Poller) keepRunning() {
	p.used = time.Now()
	if !p.running {
		p.running = true
		p.tasks.Go(p.run)
	}
}

func (p *Poller) remove(w *waiter) {
	p.mu.Lock()
	defer p.mu.Unlock()
	w.removed = true
	w.expiry.Stop()
	p.waiters[w.name] = slices.DeleteFunc(p.waiters[w.name], func(x *waiter) bool { return x == w })
	if len(p.waiters[w.name]) == 0 {
		delete(p.waiters, w.name)
	}
	p.updateDigest(w.name)
}

// Wake is called after a release.
func (p *Poller) Wake(name string) {
	p.guard.Confirm(name)
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, w := range p.waiters[name] {
		w.wake()
	}
}

func (p *Poller) run() {
	ctx := p.tasks.Context()
	setListening := p.listenerSwitch(ctx)
	defer setListening(false)
	if !p.scarcity.IsScarce() {
		p.scarcity.ForgetCrowding()
		setListening(p.wantsListener())
	}
	var polledValues time.Time
	for polledAll := time.Now(); ; {
		delay, ok := p.nextPoll()
		if !ok {
			return
		}
		select {
		case <-p.added:
		case <-time.After(delay):
		case <-ctx.Done():
			return
		}
		setListening(p.wantsListener())
		p.scarcity.Pace(true)
		start := time.Now()
		all := start.Sub(polledAll) >= watchedPoll
		if all {
			polledAll = start
		}
		n := p.poll(all)
		if start.Sub(polledValues) >= line.MaxPoll {
			polledValues = start
			n += p.pollValues()
		}
		// Many names, or a stream of new waits, must not keep a connection busy.
		if n > 0 {
			backoff.Sleep(ctx, max(time.Millisecond, time.Duration(n)*pausePerName))
		}
	}
}

// nextPoll returns the time until the next poll, or false if the goroutine must end.
func (p *Poller) nextPoll() (time.Duration, bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.running = len(p.waiters) > 0 || len(p.values) > 0 || time.Since(p.used) < linger
	return min(max(time.Since(p.newest)/2, minPoll), line.MaxPoll), p.running
}

// poll checks the waiters that expect no notification, or all of them. It returns the
// number of names.
func (p *Poller) poll(all bool) int {
	var due []*waiter
	var names []string
	p.mu.Lock()
	listener := p.listener
	for name, ws := range p.waiters {
		if all || listener == 0 || slices.ContainsFunc(ws, func(w *waiter) bool { return w.watched != listener }) {
			due, names = append(due, ws...), append(names, name)
		}
	}
	p.mu.Unlock()
	if len(names) == 0 {
		return 0
	}
	slices.Sort(names)
	var rows map[string]sqlstore.Row
	err := p.sender.Background(func(ctx context.Context) (err error) {
		rows, err = p.guard.PollRows(ctx, names)
		return err
	})
	if err != nil {
		// The waiters' own requests will report the failure. The pause prevents a busy
		// loop if only polls fail.
		backoff.Sleep(p.tasks.Context(), line.MaxPoll)
	}
	if p.tasks.Stopped() {
		return 0
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	blocked := due[:0]
	for _, w := range due {
		if w.removed {
			continue
		}
		row := rows[w.name]
		semaphore := w.seen.Permits > 0
		changed := row.Token != w.seen.Token || row.State != w.seen.State || semaphore && row.Permits != w.seen.Permits
		if changed || !row.Live() || p.guard.HoldsOff(w.name) {
			w.wake()
			continue
		}
		blocked = append(blocked, w)
		if !semaphore { // Its waiter needs the first expiry, and a cover has the last.
			w.expiry.Reset(row.Left)
		}
		if w.watched = 0; row.Watched {
			w.watched = listener
		}
	}
	p.chooseSignal(blocked)
	return len(names)
}
