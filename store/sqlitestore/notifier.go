package sqlitestore

import (
	"sync"
	"time"

	"github.com/holdfast-go/holdfast/driver"
)

// watchDelay is how long a lock must be held before its client watches for
// revocations. Most holds end sooner and so need no inotify instance.
const watchDelay = 400 * time.Millisecond

// notifier delivers file events in the state directory to waiters. It starts its
// watcher and one goroutine on first use, and runs until it is closed.
type notifier struct {
	dir       string
	ownFile   string             // this client's liveness file
	onTouched func()             // called when ownFile may have been touched
	notify    func(driver.Event) // reports that the watcher failed or recovered

	wg sync.WaitGroup // counts goroutines; incremented only under mu while not closed

	mu        sync.Mutex // guards the following
	watcher   *watcher   // nil if not started or failed
	down      bool       // the watcher has failed and not recovered
	closed    bool
	listeners map[string]map[*listener]struct{} // by file name
	timers    map[string]*time.Timer            // watchDelay timers, by owner ID
}

// listener receives events for two files: a lock's wake file and its holder's liveness
// file.
type listener struct {
	wakeFile, holderFile string
	signal               chan struct{} // the lock may be free
	death                chan struct{} // the holder may have died
}

func newNotifier(dir, ownFile string, onTouched func(), notify func(driver.Event)) *notifier {
	return &notifier{
		dir: dir, ownFile: ownFile, onTouched: onTouched, notify: notify,
		listeners: map[string]map[*listener]struct{}{}, timers: map[string]*time.Timer{},
	}
}

// start starts the watcher if necessary and reports whether it is running.
func (n *notifier) start() bool {
	n.mu.Lock()
	running, event := n.startLocked()
	n.mu.Unlock()
	if event != nil {
		n.notify(*event)
	}
	return running
}

func (n *notifier) startLocked() (running bool, event *driver.Event) {
	if n.watcher != nil || n.closed {
		return n.watcher != nil, nil
	}
	w, err := newWatcher(n.dir)
	if err != nil {
		if !n.down && canWatch {
			event = &driver.Event{Kind: driver.SubscriptionDown, Err: err}
		}
		n.down = true
		return false, event
	}
	if n.down {
		event = &driver.Event{Kind: driver.SubscriptionUp}
	}
	n.watcher, n.down = w, false
	n.wg.Go(func() { n.run(w) })
	return true, event
}

// scheduleStart starts the watcher after watchDelay, so that the owner of a longer
// hold is notified of a revocation.
func (n *notifier) scheduleStart(owner string) {
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.watcher == nil && !n.closed && n.timers[owner] == nil {
		n.timers[owner] = time.AfterFunc(watchDelay, n.delayedStart)
	}
}

// cancelStart undoes scheduleStart when the hold is released.
func (n *notifier) cancelStart(owner string) {
	n.mu.Lock()
	defer n.mu.Unlock()
	if t := n.timers[owner]; t != nil {
		t.Stop()
		delete(n.timers, owner)
	}
}

// delayedStart starts the watcher and checks for earlier revocations.
func (n *notifier) delayedStart() {
	n.mu.Lock()
	if n.closed {
		n.mu.Unlock()
		return
	}
	n.wg.Add(1)
	n.mu.Unlock()
	defer n.wg.Done()
	if n.start() {
		n.onTouched()
	}
}

// run dispatches events until w is closed or fails.
func (n *notifier) run(w *watcher) {
	err := w.read(n.dispatch)
	if err == nil {
		return
	}
	n.mu.Lock()
	n.watcher, n.down = nil, true
	n.mu.Unlock()
	n.dispatch("")
	n.notify(driver.Event{Kind: driver.SubscriptionDown, Err: err})
}

// dispatch wakes the listeners of file, or all listeners if file is "".
func (n *notifier) dispatch(file string) {
	n.mu.Lock()
	if file == "" {
		n.wakeAll()
	}
	wake(n.listeners[file], file)
	n.mu.Unlock()
	if file == n.ownFile || file == "" {
		n.onTouched()
	}
}

func (n *notifier) wakeAll() {
	for _, ls := range n.listeners {
		wake(ls, "")
	}
}

func wake(ls map[*listener]struct{}, file string) {
	for l := range ls {
		c := l.signal
		if file != "" && file == l.holderFile {
			c = l.death
		}
		select {
		case c <- struct{}{}:
		default: // a wake-up is already pending
		}
	}
}

// subscribe returns a listener for wakeFile.
func (n *notifier) subscribe(wakeFile string) *listener {
	l := &listener{wakeFile: wakeFile, signal: make(chan struct{}, 1), death: make(chan struct{}, 1)}
	n.mu.Lock()
	defer n.mu.Unlock()
	n.add(wakeFile, l)
	return l
}

// watchHolder sets the liveness file that l listens to.
func (n *notifier) watchHolder(l *listener, holderFile string) {
	if l.holderFile == holderFile {
		return
	}
	n.mu.Lock()
	defer n.mu.Unlock()
	n.remove(l.holderFile, l)
	l.holderFile = holderFile
	n.add(holderFile, l)
}

// unsubscribe removes l.
func (n *notifier) unsubscribe(l *listener) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.remove(l.wakeFile, l)
	n.remove(l.holderFile, l)
}

func (n *notifier) add(file string, l *listener) {
	if file == "" {
		return
	}
	if n.listeners[file] == nil {
		n.listeners[file] = map[*listener]struct{}{}
	}
	n.listeners[file][l] = struct{}{}
}

func (n *notifier) remove(file string, l *listener) {
	delete(n.listeners[file], l)
	if len(n.listeners[file]) == 0 {
		delete(n.listeners, file)
	}
}

// close wakes all listeners, stops the watcher and waits for its goroutine.
func (n *notifier) close() {
	n.mu.Lock()
	n.closed = true
	for _, t := range n.timers {
		t.Stop()
	}
	w := n.watcher
	n.wakeAll()
	n.mu.Unlock()
	if w != nil {
		w.close()
	}
	n.wg.Wait()
}
