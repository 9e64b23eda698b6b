package standin

import (
	"context"
	"sync"
	"sync/atomic"
	"time"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/lockerr"
	"github.com/holdfast-go/holdfast/internal/task"
)

const (
	// retryDelay lets a holder find a restarted server early in its pause.
	retryDelay = 250 * time.Millisecond
	// minPatience is the least time between the attempts that follow an overdue one, and for each step of a restore.
	minPatience = 800 * time.Millisecond
	// sampleSize is the number of a group's holds that each round locates.
	sampleSize = 64
)

// Config configures a Keeper. Its functions must not wait for a server.
type Config struct {
	Tasks    *task.Group
	Interval time.Duration            // between two watches, and from a request to the first
	OnLost   func(driver.Hold, error) // called for a hold that the server has lost

	// Locate returns the server of a lock. It is nil if the store has only one.
	Locate func(name string) (Server, error)

	// Beside may prepare an attempt that follows an overdue one, which calls end with its result. It may be nil.
	Beside func(ctx context.Context) (_ context.Context, end func(error))

	// BeforeRound is called whenever the lives that have holds may have changed. It may be nil.
	BeforeRound func()
}

// A Keeper watches the servers on which a client has holds, and places their stand-ins.
type Keeper struct {
	Paused atomic.Bool // only in tests: no round starts with time, and only a forced one calls BeforeRound

	config Config
	timer  *time.Timer

	mu          sync.Mutex       // guards the fields below
	holds       map[string]*hold // by owner ID
	groups      map[place]*group
	missing     map[*hold]struct{} // see Missing
	firstExpiry time.Time          // no hold expires before
	attempts    map[Server]*attempts
	ticking     bool // timer is running, or a round will decide whether it must
	running     bool // run is
	due         bool // another round is needed
	forced      bool // see Force
}

// attempts has the state of the attempts on one server.
type attempts struct {
	busy    bool                          // one is running, and is not overdue
	forced  bool                          // the next must ask the server
	overdue map[*Watch]context.CancelFunc // those that are still running
}

// New returns a Keeper without holds.
func New(config Config) *Keeper {
	k := &Keeper{
		config: config, holds: make(map[string]*hold), groups: make(map[place]*group),
		missing: make(map[*hold]struct{}), attempts: make(map[Server]*attempts),
	}
	k.timer = time.AfterFunc(config.Interval, k.tick)
	k.timer.Stop()
	return k
}

// tick starts a round, unless all holds are younger than the interval. Their grants have shown the
// server's life, so a client with only brief holds sends no watch.
func (k *Keeper) tick() {
	k.mu.Lock()
	defer k.mu.Unlock()
	wait := k.config.Interval
	for _, h := range k.holds {
		if wait = min(wait, k.config.Interval-time.Since(h.sent)); wait <= 0 {
			break
		}
	}
	if wait > 0 && len(k.holds) > 0 {
		k.timer.Reset(wait)
	} else if !k.Paused.Load() {
		k.startLocked()
	}
}

// Check looks after all holds in the background, as the Keeper does once in each interval.
func (k *Keeper) Check() {
	k.mu.Lock()
	defer k.mu.Unlock()
	k.startLocked()
}

// Force is like Check, for when there is reason to doubt the servers. It locates each hold again.
func (k *Keeper) Force() {
	k.mu.Lock()
	defer k.mu.Unlock()
	k.forced = true
	k.startLocked()
}

func (k *Keeper) startLocked() {
	if k.due = true; !k.running {
		k.running = k.config.Tasks.Go(k.run)
	}
}

func (k *Keeper) run() {
	k.mu.Lock()
	defer k.mu.Unlock()
	for k.due {
		forced := k.forced
		k.due, k.forced = false, false
		k.expireLocked(time.Now())
		k.mu.Unlock()
		paused := k.Paused.Load() && !forced
		if k.config.BeforeRound != nil && !paused {
			k.config.BeforeRound()
		}
		if k.config.Locate != nil && (forced || k.locate(sampleSize)) {
			k.locate(-1)
		}
		k.mu.Lock()
		k.tendAllLocked(forced)
	}
	if k.running, k.ticking = false, len(k.holds) > 0; k.ticking {
		k.timer.Reset(k.config.Interval)
	}
}

// locate moves holds to the servers that have their locks now. After a failover in a Redis Cluster, the
// Keeper would otherwise go on watching the old master. It takes the missing holds, and up to limit of
// each group, or all if that is negative. It reports whether any has moved.
func (k *Keeper) locate(limit int) (moved bool) {
	var holds []*hold
	k.mu.Lock()
	for h := range k.missing {
		holds = append(holds, h)
	}
	for _, g := range k.groups {
		end := len(holds) + limit
		for h := range g.holds {
			if holds = append(holds, h); len(holds) == end {
				break
			}
		}
	}
	k.mu.Unlock()
	failed := false
	for _, h := range holds {
		s, err := k.config.Locate(h.name)
		failed = failed || err != nil && !lockerr.IsPermanent(err) // as in a cluster's failover
		k.mu.Lock()
		if err == nil && h.group != nil && h.group.server != s {
			k.moveLocked(h, place{s, h.group.life})
			moved = true
		}
		k.mu.Unlock()
	}
	if failed {
		k.retryLater()
	}
	return moved
}

// retryLater makes the next round come early.
func (k *Keeper) retryLater() { time.AfterFunc(task.Jitter(retryDelay), k.Check) }

// tendAllLocked tends each server in a goroutine, so that an unresponsive one does not delay the others.
func (k *Keeper) tendAllLocked(forced bool) {
	names := make(map[Server]string)
	for p, g := range k.groups {
		if len(g.holds) == 0 {
			delete(k.groups, p)
		}
		for h := range g.holds {
			names[p.server] = h.name
			break
		}
	}
	missing := make(map[Server][]*hold)
	for h := range k.missing {
		if h.group == nil || h.standIn != nil {
			delete(k.missing, h)
		} else {
			missing[h.group.server] = append(missing[h.group.server], h)
		}
	}
	for s, a := range k.attempts {
		if _, needed := names[s]; !needed && !a.busy {
			a.cancelOverdue()
			delete(k.attempts, s)
		}
	}
	for s, name := range names {
		if k.attempts[s] == nil {
			k.attempts[s] = &attempts{overdue: make(map[*Watch]context.CancelFunc)}
		}
		a := k.attempts[s]
		if a.forced = a.forced || forced || missing[s] != nil; !a.busy {
			w := Watch{Name: name, Force: a.forced, Beside: len(a.overdue) > 0}
			a.busy, a.forced = true, false
			k.config.Tasks.Go(func() { k.attempt(s, a, w, missing[s]) })
		}
	}
}

func (a *attempts) cancelOverdue() {
	for _, cancel := range a.overdue {
		cancel()
	}
	clear(a.overdue)
}

// attempt asks s for its life, and restores the holds that this life may lack.
//
// If the server has died in silence, the request hangs, while the successor's pause runs out. So another
// attempt soon starts on a new connection. The first one goes on, because the server may only be slow,
// and no attempt would then ever finish.
func (k *Keeper) attempt(s Server, a *attempts, w Watch, missing []*hold) {
	ctx, cancel := context.WithCancel(k.config.Tasks.Context())
	defer cancel()
	first, patience, end := s.Patience(), max(s.Patience(), minPatience), func(error) {}
	if w.Beside {
		if first = patience; k.config.Beside != nil {
			ctx, end = k.config.Beside(ctx)
		}
	}
	overdue := time.AfterFunc(first, func() {
		k.mu.Lock()
		defer k.mu.Unlock()
		if a.busy = false; ctx.Err() == nil {
			a.overdue[&w] = cancel
		}
		k.startLocked()
	})
	replied := func() {
		if overdue.Stop() {
			overdue.Reset(patience)
		}
	}
	status, err := s.Watch(ctx, w)
	if err == nil {
		replied()
		r := restore{keeper: k, server: s, status: status, patience: patience, replied: replied}
		err = r.run(ctx, k.doubtful(s, status, missing))
	}
	inTime := overdue.Stop()
	end(err)
	k.mu.Lock()
	defer k.mu.Unlock()
	cancel()
	if delete(a.overdue, &w); err == nil {
		a.cancelOverdue()
	}
	if !inTime {
		return
	}
	if a.busy = false; err == nil && a.forced {
		k.startLocked()
	} else if err != nil && !lockerr.IsPermanent(err) {
		k.retryLater()
	}
}

// doubtful returns the holds of s that its present life may lack. It retires those that were missing
// before the watch, and belong to that life.
func (k *Keeper) doubtful(s Server, status Status, missing []*hold) (doubtful []*hold) {
	k.mu.Lock()
	defer k.mu.Unlock()
	for _, g := range k.groups {
		if g.server != s || g.life.ID == status.ID {
			continue
		}
		for h := range g.holds {
			// A grant does not always show its life. One that was requested after the present life
			// had opened must belong to it.
			if g.life.ID == "" && h.sent.After(status.Opens) {
				k.moveLocked(h, place{s, status.Life})
			} else {
				doubtful = append(doubtful, h)
			}
		}
	}
	for _, h := range missing {
		if _, still := k.missing[h]; still && h.group != nil && h.group.life.ID == status.ID && h.standIn == nil {
			h.retire()
		}
	}
	return doubtful
}
