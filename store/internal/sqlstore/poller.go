package sqlstore

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/backoff"
	"github.com/holdfast-go/holdfast/internal/task"
)

const (
	// The time between polls is half the age of the newest wait, from minPoll to maxPoll.
	minPoll = 2 * time.Millisecond
	// watchedPoll is the time between polls of names whose release will be notified. It
	// limits the delay if a notification is lost.
	watchedPoll = time.Second
	// pausePerName is the pause after a poll for each of its names.
	pausePerName = 50 * time.Microsecond
	// linger is how long the poller and its listener outlast poller.used.
	linger = 4 * time.Second
)

type waiter struct {
	name    string
	holder  string
	seen    observation
	wake    func()
	removed bool
	expiry  *time.Timer
	watched int // the value of poller.listener when a poll found the row Watched

	noSignal bool // the holder's signal has ended, or will not come
}

func signal(c chan<- struct{}) {
	select {
	case c <- struct{}{}:
	default:
	}
}

// A poller wakes waiters. One goroutine polls for all of them, and another receives
// notifications. A waiter relies on those only after a poll that began while it and the
// listener were both registered, so it cannot miss a release.
type poller struct {
	backend  Backend
	tasks    *task.Group
	sender   *sender
	scarcity *scarcity
	guard    *guard

	added    chan struct{} // there is a reason to poll at once
	receiver signalReceiver

	mu        sync.Mutex // guards the fields below and each waiter
	waiters   map[string][]*waiter
	values    map[string][]*valueWaiter
	newest    time.Time // when the latest wait for a lock began
	used      time.Time // when a wait last began, or one for a value ended
	running   bool
	listener  int // identifies the working listener; 0 if there is none
	listeners int // the number of listeners so far

	quickLines map[string]time.Time // when each was last seen
	otherWait  time.Time            // when the client last waited for anything beside them
}

// newPoller returns a poller without waiters.
func newPoller(b Backend, tasks *task.Group, sender *sender, scarcity *scarcity, guard *guard) *poller {
	p := &poller{
		backend: b, tasks: tasks, sender: sender, scarcity: scarcity, guard: guard,
		added: make(chan struct{}, 1), waiters: make(map[string][]*waiter), values: make(map[string][]*valueWaiter),
	}
	p.receiver.next = make(chan *waiter, 1)
	p.receiver.line.init(b, scarcity.hasRoom)
	return p
}

func (p *poller) watch(name string, b *driver.Busy, wake func()) (stop func()) {
	seen, _ := b.Seen.(observation)
	left := max(b.Left-time.Since(seen.at), 1) // see backoff.Sleep
	w := &waiter{name: name, holder: b.Owner, seen: seen, wake: wake, expiry: time.AfterFunc(left, wake)}
	p.add(w)
	return func() { p.remove(w) }
}

func (p *poller) add(w *waiter) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.waiters[w.name] = append(p.waiters[w.name], w)
	p.newest = time.Now()
	signal(p.added)
	p.keepRunning()
}

// keepRunning starts the goroutine if necessary. The caller holds p.mu.
func (p *poller) keepRunning() {
	p.used = time.Now()
	if !p.running {
		p.running = true
		p.tasks.Go(p.run)
	}
}

func (p *poller) remove(w *waiter) {
	p.mu.Lock()
	defer p.mu.Unlock()
	w.removed = true
	w.expiry.Stop()
	p.waiters[w.name] = slices.DeleteFunc(p.waiters[w.name], func(x *waiter) bool { return x == w })
	if len(p.waiters[w.name]) == 0 {
		delete(p.waiters, w.name)
	}
}

// wake is called after a release.
func (p *poller) wake(name string) {
	p.guard.confirm(name)
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, w := range p.waiters[name] {
		w.wake()
	}
}

func (p *poller) run() {
	ctx := p.tasks.Context()
	setListening := p.listenerSwitch(ctx)
	defer setListening(false)
	if !p.scarcity.isScarce() {
		p.scarcity.forgetCrowding()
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
		p.scarcity.pace(true)
		start := time.Now()
		all := start.Sub(polledAll) >= watchedPoll
		if all {
			polledAll = start
		}
		n := p.poll(all)
		if start.Sub(polledValues) >= maxPoll {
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
func (p *poller) nextPoll() (time.Duration, bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.running = len(p.waiters) > 0 || len(p.values) > 0 || time.Since(p.used) < linger
	return min(max(time.Since(p.newest)/2, minPoll), maxPoll), p.running
}

// poll checks the waiters that expect no notification, or all of them. It returns the
// number of names.
func (p *poller) poll(all bool) int {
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
	var rows map[string]Row
	err := p.sender.background(func(ctx context.Context) (err error) {
		rows, err = p.guard.pollRows(ctx, names)
		return err
	})
	if err != nil {
		// The waiters' own requests will report the failure. The pause prevents a busy
		// loop if only polls fail.
		backoff.Sleep(p.tasks.Context(), maxPoll)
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
		semaphore := w.seen.permits > 0
		changed := row.Token != w.seen.token || row.State != w.seen.state || semaphore && row.Permits != w.seen.permits
		if changed || !row.live() || p.guard.holdsOff(w.name) {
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
