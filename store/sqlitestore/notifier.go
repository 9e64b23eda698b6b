package sqlitestore

import (
	"errors"
	"io/fs"
	"sync"
	"time"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/store/sqlitestore/internal/liveness"
	"github.com/holdfast-go/holdfast/store/sqlitestore/internal/statedir"
)

// watchDelay is how long a lock must be held before its client watches for
// revocations. Most holds end sooner and so need no inotify instance.
const watchDelay = 400 * time.Millisecond

// notifier reports events on single files in the state directory. It starts its watcher
// and one goroutine on first use, and runs until it is closed.
type notifier struct {
	dir      statedir.Dir
	ownFile  string             // this client's liveness file, which is always watched
	dispatch func(file string)  // called when file may have had an event; "" means any file
	notify   func(driver.Event) // reports that the watcher failed or recovered

	wg sync.WaitGroup // counts goroutines; incremented only under mu while not closed

	mu      sync.Mutex // guards the following
	watcher *watcher   // nil if not started or failed
	down    bool       // the watcher has failed and not recovered
	closed  bool
	owners  map[string]struct{} // the holds that timer is running for
	timer   *time.Timer         // calls delayedStart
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
	w, err := newWatcher(n.dir.Path)
	if err == nil {
		if err = w.add(n.ownFile); err != nil {
			w.close()
		}
	}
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
	if n.watcher != nil || n.closed {
		return
	}
	if n.owners == nil {
		n.owners, n.timer = map[string]struct{}{}, time.AfterFunc(watchDelay, n.delayedStart)
	} else if len(n.owners) == 0 {
		n.timer.Reset(watchDelay)
	}
	n.owners[owner] = struct{}{}
}

// cancelStart undoes scheduleStart when the hold is released.
func (n *notifier) cancelStart(owner string) {
	n.mu.Lock()
	defer n.mu.Unlock()
	if delete(n.owners, owner); len(n.owners) == 0 && n.timer != nil {
		n.timer.Stop()
	}
}

// delayedStart starts the watcher and checks for earlier revocations.
func (n *notifier) delayedStart() {
	n.mu.Lock()
	if n.closed {
		n.mu.Unlock()
		return
	}
	n.owners = nil
	n.wg.Add(1)
	n.mu.Unlock()
	defer n.wg.Done()
	if n.start() {
		n.dispatch(n.ownFile)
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

// watchLock watches a lock's wake file and the liveness files of the given clients, and
// returns their names. It returns nil if it fails.
func (n *notifier) watchLock(name string, clients ...string) []string {
	n.start()
	n.mu.Lock()
	w := n.watcher
	n.mu.Unlock()
	if w == nil {
		return nil
	}
	files := append(make([]string, 0, 1+len(clients)), wakeFile(name))
	err := w.add(files[0])
	if errors.Is(err, fs.ErrNotExist) {
		touch(n.dir, files[0])
		err = w.add(files[0])
	}
	for _, id := range clients {
		if err != nil || id == "" {
			continue
		}
		files = append(files, liveness.FileName(id))
		if err = w.add(liveness.FileName(id)); errors.Is(err, fs.ErrNotExist) {
			err = nil // the hold of a closed client can only expire
		}
	}
	if err != nil {
		return nil
	}
	return files
}

// close stops the watcher and waits for its goroutine.
func (n *notifier) close() {
	n.mu.Lock()
	n.closed = true
	if n.timer != nil {
		n.timer.Stop()
	}
	w := n.watcher
	n.watcher = nil
	n.mu.Unlock()
	if w != nil {
		w.close()
	}
	n.wg.Wait()
}
