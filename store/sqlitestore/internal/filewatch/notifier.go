// Package filewatch notifies a client of events on files in the state directory.
//
// A client touches a lock's wake file when the lock may be free, and a holder's liveness file
// when it has revoked the hold. The kernel reports that a client has died when it closes the
// liveness file. Events are only hints, and callers must poll if files cannot be watched.
package filewatch

import (
	"errors"
	"io/fs"
	"sync"
	"time"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/task"
	"github.com/holdfast-go/holdfast/store/sqlitestore/internal/liveness"
	"github.com/holdfast-go/holdfast/store/sqlitestore/internal/statedir"
)

// watchDelay is how long a lock must be held before its client watches for
// revocations. Most holds end sooner and so need no inotify instance.
const watchDelay = 400 * time.Millisecond

// A Notifier reports events on single files in the state directory. It starts its watcher
// and one goroutine on first use, and runs until it is closed. It is safe for concurrent use.
type Notifier struct {
	dir      statedir.Dir
	ownFile  string
	dispatch func(file string)
	notify   func(driver.Event)

	tasks *task.Group // stopped under mu

	mu      sync.Mutex          // guards the following
	watcher *watcher            // nil if not started or failed
	down    bool                // the watcher has failed and not recovered
	owners  map[string]struct{} // the holds that timer is running for
	timer   *time.Timer         // calls delayedStart
}

// NewNotifier returns a Notifier that always watches ownFile, the client's liveness file. It
// calls dispatch when a file may have had an event, with "" for any file. It calls notify when
// the watcher has failed or recovered.
func NewNotifier(d statedir.Dir, ownFile string, dispatch func(file string), notify func(driver.Event)) *Notifier {
	return &Notifier{dir: d, ownFile: ownFile, dispatch: dispatch, notify: notify, tasks: task.NewGroup()}
}

// Start starts the watcher if necessary and reports whether it is running.
func (n *Notifier) Start() bool {
	n.mu.Lock()
	running, event := n.startLocked()
	n.mu.Unlock()
	if event != nil {
		n.notify(*event)
	}
	return running
}

func (n *Notifier) startLocked() (running bool, event *driver.Event) {
	if n.watcher != nil || n.tasks.Stopped() {
		return n.watcher != nil, nil
	}
	w, err := newWatcher(n.dir.Path)
	if err == nil {
		if err = w.add(n.ownFile); err != nil {
			w.close()
		}
	}
	if err != nil {
		if !n.down && Supported {
			event = &driver.Event{Kind: driver.SubscriptionDown, Err: err}
		}
		n.down = true
		return false, event
	}
	if n.down {
		event = &driver.Event{Kind: driver.SubscriptionUp}
	}
	n.watcher, n.down = w, false
	n.tasks.Go(func() { n.run(w) })
	return true, event
}

// ScheduleStart starts the watcher after watchDelay, so that the owner of a longer
// hold is notified of a revocation.
func (n *Notifier) ScheduleStart(owner string) {
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.watcher != nil || n.tasks.Stopped() {
		return
	}
	if n.owners == nil {
		n.owners, n.timer = map[string]struct{}{}, time.AfterFunc(watchDelay, func() { n.tasks.Go(n.delayedStart) })
	} else if len(n.owners) == 0 {
		n.timer.Reset(watchDelay)
	}
	n.owners[owner] = struct{}{}
}

// CancelStart undoes ScheduleStart when the hold is released.
func (n *Notifier) CancelStart(owner string) {
	n.mu.Lock()
	defer n.mu.Unlock()
	if delete(n.owners, owner); len(n.owners) == 0 && n.timer != nil {
		n.timer.Stop()
	}
}

// delayedStart starts the watcher and checks for earlier revocations.
func (n *Notifier) delayedStart() {
	n.mu.Lock()
	n.owners = nil
	n.mu.Unlock()
	if n.Start() {
		n.dispatch(n.ownFile)
	}
}

// run dispatches events until w is closed or fails.
func (n *Notifier) run(w *watcher) {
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

// WatchLock watches a lock's wake file and the liveness files of the given clients, and
// returns their names. It returns nil if it fails.
func (n *Notifier) WatchLock(name string, clients ...string) []string {
	n.Start()
	n.mu.Lock()
	w := n.watcher
	n.mu.Unlock()
	if w == nil {
		return nil
	}
	files := append(make([]string, 0, 1+len(clients)), WakeFile(name))
	err := w.add(files[0])
	if errors.Is(err, fs.ErrNotExist) {
		Touch(n.dir, files[0])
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

// Close stops the watcher and waits for its goroutine.
func (n *Notifier) Close() {
	n.mu.Lock()
	n.tasks.Stop()
	if n.timer != nil {
		n.timer.Stop()
	}
	w := n.watcher
	n.watcher = nil
	n.mu.Unlock()
	if w != nil {
		w.close()
	}
	n.tasks.Wait()
}
