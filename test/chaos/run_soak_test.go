//go:build soak && unix

package chaos

import (
	"encoding/json"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
	"github.com/holdfast-go/holdfast/test/harness/stores"
)

// clientCount is the number of processes that contend for the locks.
const clientCount = 3

// recoveryLimit is how long the run waits for the clients to make progress.
const recoveryLimit = 10 * ttl

// A run is one fault on new servers, with new clients.
type run struct {
	*deployment
	t        *testing.T
	resource *resource
	clients  []*client // without those that were killed
	all      []*client
	timeline timeline

	replication stores.Replication // set by beginUnreplicated
	outage      time.Duration      // a time without writes that the fault caused before begin

	// These are set by begin.
	holder *client
	held   grant
	resume func() // lets the holder write
	began  time.Duration

	reader       grant // the holder's stalled lease on readLock
	resumeReader func()
	resumePermit func() // ends the holder's stalled lease on poolLock

	leader       grant // the holder's stalled lease on leaderLock
	resumeLeader func()
}

// A client is a worker's process.
type client struct {
	*servertest.Process
	id    int
	links map[stores.Server]*servertest.Link // to each server in the URL

	pauses     int     // the number of faults that keep it paused
	linkFaults []event // those in effect, in a seeded run
}

// A result is a row of the table.
type result struct {
	grants          int
	handoffs        handoffs
	sharedReads     int
	full            int // see countFull
	observations    int
	fenced, control verdict
	takenOver       bool // another client wrote while the holder was stalled
	recovery        time.Duration
	idle            time.Duration // see timeline.longestIdle
}

func newRun(t *testing.T, d *deployment) *run {
	return &run{deployment: d, t: t, resource: startResource(t), timeline: timeline{session: d.session, started: map[int]time.Duration{}}}
}

// execute runs the workload before, during and after a fault.
func execute(t *testing.T, d *deployment, f fault) result {
	r := newRun(t, d)
	defer func() {
		for _, c := range r.all {
			if log := c.Log(); log != "" {
				t.Logf("client %d:\n%s", c.id, log)
			}
		}
	}()
	for range clientCount {
		locks := r.contendedLocks()
		if !r.mutexOnly {
			locks = append(locks, poolLock)
		}
		if f.long {
			locks = append(locks, r.longLocks()...)
		}
		w := worker{Locks: locks}
		if r.kv {
			w.Extra = slowTime
		}
		r.startClient(w)
	}
	r.awaitEveryClient()
	r.awaitHandoffs()
	r.awaitObservers()
	f.inject(r)
	if !f.ofClients {
		for _, c := range r.clients {
			r.timeline.outages = append(r.timeline.outages, outage{Client: c.id, From: r.began, To: now(), Sends: true})
		}
	}
	r.awaitOutcome()
	res := result{takenOver: r.wrote(heldLock, r.began)}
	r.resume()
	readerReplaced := r.finishShared()
	deposed := r.finishLeader()
	r.awaitEveryClient()
	r.awaitHandoffs()
	r.awaitObservers()
	r.useIdleLock()
	r.stop()

	histories := r.resource.histories(fenced, allLocks)
	for _, h := range histories {
		res.grants += len(h.grants)
	}
	res.fenced, res.control = check(histories...), check(r.resource.histories(control, allLocks)...)
	res.idle, res.fenced.stalls = r.stalls(histories)
	res.handoffs, res.sharedReads, res.full = r.countHandoffs(), r.countSharedReads(), r.countFull()
	if readerReplaced && slices.Contains(r.clients, r.holder) && len(res.control.staleReads) == 0 {
		t.Error("the control does not show the former reader's read as stale")
	}
	res.observations = len(r.resource.sighted())
	if deposed {
		r.wantStaleWrite(leaderLock)
	}
	res.recovery = r.outage
	for _, lock := range []string{busyLock, hotLock} {
		res.recovery = max(res.recovery, longestGap(r.resource.executed(fenced, lock), r.began))
	}
	if res.takenOver {
		res.recovery = max(res.recovery, longestGap(r.resource.executed(fenced, heldLock), r.began))
		r.wantStaleWrite(heldLock)
	}
	return res
}

// wantStaleWrite checks that the replaced holder of a lock did write, unless it was killed.
func (r *run) wantStaleWrite(lock string) {
	if slices.Contains(r.clients, r.holder) && len(staleWrites(r.resource.executed(control, lock))) == 0 {
		r.t.Errorf("the control of %q does not show the former holder's write as stale", lock)
	}
}

// contendedLocks returns the locks whose counters all clients update.
func (r *run) contendedLocks() []string {
	if r.mutexOnly {
		return slices.Concat(mutexLocks, []string{leaderLock})
	}
	return slices.Concat(mutexLocks, readWriteLocks, []string{leaderLock})
}

// longLocks returns those that the store supports.
func (r *run) longLocks() []string {
	if r.mutexOnly {
		return []string{longMutex}
	}
	return longLocks
}

// keepLongLocks stalls a holder of each of longLocks in c, so that the other clients wait.
func (r *run) keepLongLocks(c *client) (release func()) {
	r.t.Helper()
	var stalls []*stall
	for _, lock := range r.longLocks() {
		stalls = append(stalls, r.resource.addStall(func(g grant) bool {
			return g.Lock == lock && g.Client == c.id && !g.Read && g.Downgraded == 0
		}))
	}
	r.await(fmt.Sprintf("client %d holds the locks with a long TTL", c.id), func() bool {
		return !slices.ContainsFunc(stalls, func(s *stall) bool { return len(s.holder) == 0 })
	})
	return func() {
		for _, s := range stalls {
			r.resource.endStall(s)
		}
	}
}

// stalls is like timeline.stalls, with the store's limit for each lock.
func (r *run) stalls(histories []history) (longest time.Duration, found []string) {
	for _, h := range histories {
		limit := r.idleLimit
		if r.kv && (h.lock == longShared || h.lock == longPool) {
			limit = longTTL + 2*time.Second
		}
		idle, more := r.timeline.stalls(limit, h)
		longest, found = max(longest, idle), append(found, more...)
	}
	return longest, found
}

// beginOutage records that c is not live until end is called.
func (r *run) beginOutage(c *client, sends bool) (end func()) {
	i := len(r.timeline.outages)
	r.timeline.outages = append(r.timeline.outages, outage{Client: c.id, From: now(), To: never, Sends: sends})
	return func() { r.timeline.outages[i].To = now() }
}

// stop ends the history.
func (r *run) stop() {
	r.timeline.end = now()
	for _, c := range r.clients {
		c.Kill()
	}
}

func (r *run) startClient(w worker) *client {
	c := r.newClient(w)
	servertest.Start(r.t, c.Process)
	r.clients, r.timeline.started[c.id] = append(r.clients, c), now()
	return c
}

func (r *run) newClient(w worker) *client {
	c := &client{id: len(r.all) + 1, links: map[stores.Server]*servertest.Link{}}
	var replace []string
	for _, s := range r.Servers {
		c.links[s] = servertest.NewLink(r.t, s.Addr())
		replace = append(replace, s.Addr(), c.links[s].Addr())
	}
	w.ID, w.Store, w.Resource = c.id, strings.NewReplacer(replace...).Replace(r.URL), r.resource.url
	config, err := json.Marshal(w)
	servertest.Check(r.t, err)
	program, err := os.Executable()
	servertest.Check(r.t, err)
	c.Process = &servertest.Process{Path: program, Dir: r.t.TempDir(), Env: []string{workerEnv + "=" + string(config)}}
	r.all = append(r.all, c)
	return c
}

// useIdleLock takes idleLock in a new process. A client that has seen tokens asks for
// greater ones, which would hide that the store has forgotten them.
func (r *run) useIdleLock() {
	r.t.Helper()
	servertest.Check(r.t, r.newClient(worker{Locks: []string{idleLock}, Once: true}).Run())
}

// begin stalls a holder between its read and its write, and starts the recovery time.
// Each fault calls it once, after its preparations.
func (r *run) begin() {
	r.useIdleLock()
	r.stallHolder()
	r.stallShared()
	r.stallLeader()
	r.began = now()
	r.t.Logf("%s: the fault begins; client %d holds the lock", time.Now().Format(time.StampMicro), r.holder.id)
}

func (r *run) stallHolder() {
	r.held, r.resume = r.resource.stall(r.t, func(g grant) bool { return g.Lock == heldLock })
	r.holder = r.clients[r.held.Client-1]
}

// stallShared stalls a reader and a permit in the holder's client.
func (r *run) stallShared() {
	if !r.mutexOnly {
		r.reader, r.resumeReader = r.resource.stall(r.t, func(g grant) bool { return g.Lock == readLock && g.Read && g.Client == r.holder.id })
		_, r.resumePermit = r.resource.stall(r.t, func(g grant) bool { return g.Permits == 1 && g.Client == r.holder.id })
	}
}

// finishShared lets the stalled reader and permit continue once a writer has replaced the
// reader, which it reports, or once the reader has renewed its lease after the fault.
func (r *run) finishShared() (replaced bool) {
	r.t.Helper()
	if r.mutexOnly {
		return false
	}
	defer r.resumeReader()
	defer r.resumePermit()
	r.await("the reader renews or is replaced", func() bool {
		replaced = r.wrote(readLock, r.began)
		return replaced || r.renewed(r.reader)
	})
	return replaced
}

// renewed reports whether a lease has lasted for a whole TTL since the fault began.
func (r *run) renewed(g grant) bool {
	g = r.resource.latest(g)
	return !g.Lost && g.Until > r.began+ttl
}

// await waits for a condition, and fails if a client exits.
func (r *run) await(what string, cond func() bool) {
	r.t.Helper()
	for limit := now() + recoveryLimit; !cond(); time.Sleep(checkTime) {
		r.wantRunning()
		if now() > limit {
			r.t.Fatalf("timed out after %v waiting until %s", recoveryLimit, what)
		}
	}
}

func (r *run) wantRunning() {
	r.t.Helper()
	for _, c := range r.clients {
		if !c.Running() {
			r.t.Fatalf("client %d exited:\n%s", c.id, c.Log())
		}
	}
}

// wrote reports whether a lock's fenced counter was written after the given time.
func (r *run) wrote(lock string, since time.Duration) bool {
	return longestGap(r.resource.executed(fenced, lock), since) > 0
}

// awaitEveryClient waits until each client has updated each counter several times more.
func (r *run) awaitEveryClient() {
	r.t.Helper()
	since := now()
	for _, lock := range r.contendedLocks() {
		updates := 5
		if lock == leaderLock { // a term is longer than the other holds
			updates = 2
		}
		r.await("every client writes under the lock "+lock, func() bool {
			writes := map[int]int{}
			for _, a := range r.resource.executed(fenced, lock) {
				if a.Write && a.At > since {
					writes[a.Client]++
				}
			}
			return !slices.ContainsFunc(r.clients, func(c *client) bool { return writes[c.id] < updates })
		})
	}
}

func (r *run) countHandoffs() handoffs {
	return countHandoffs(r.resource.histories(fenced, mutexLocks)...)
}

func (r *run) countSharedReads() int {
	return countSharedReads(r.resource.histories(fenced, readWriteLocks)...)
}

func (r *run) countFull() int {
	return countFull(r.resource.histories(fenced, []string{poolLock})...)
}

// awaitHandoffs waits for several more hand-offs of each kind that the store has, for as
// many readers that share a lock, and for as many times that all permits are in use. The
// latter shows that the permits of a dead holder have returned.
func (r *run) awaitHandoffs() {
	r.t.Helper()
	const more = 10
	count := r.countHandoffs
	before, shared, full := count(), r.countSharedReads(), r.countFull()
	r.awaitFull(full + more)
	r.await("readers share locks", func() bool { return r.mutexOnly || r.countSharedReads() >= shared+more })
	r.await("the store hands locks to waiters", func() bool { return !r.direct || count().direct >= before.direct+more })
	r.await("goroutines pass locks on", func() bool { return !r.local || count().local >= before.local+more })
}

// awaitFull waits until the semaphore has filled up n times. If grants take longer than holds, as
// on a busy machine, that hardly happens by itself. A holder then keeps one permit, so that each
// lease of two takes the last.
func (r *run) awaitFull(n int) {
	r.t.Helper()
	const what = "all permits are in use"
	done := func() bool { return r.mutexOnly || r.countFull() >= n }
	unaided := now() + recoveryLimit/3
	if r.await(what, func() bool { return done() || now() > unaided }); !done() {
		_, resume := r.resource.stall(r.t, func(g grant) bool { return g.Permits == 1 })
		defer resume()
		r.await(what, done)
	}
}

func (r *run) awaitTakeOver() {
	r.t.Helper()
	r.await("another client takes the lock over", func() bool { return r.wrote(heldLock, r.began) })
}

func (r *run) awaitLoss() {
	r.t.Helper()
	r.await("the holder's lease ends", func() bool { return r.resource.latest(r.held).Lost })
}

// awaitOutcome waits until locking works, and the holder has either been replaced or
// kept its lease for a whole TTL, which needs a renewal after the fault.
func (r *run) awaitOutcome() {
	r.t.Helper()
	since := now()
	r.await("the holder renews or is replaced", func() bool {
		return r.wrote(heldLock, r.began) || r.renewed(r.held)
	})
	r.await("locking resumes", func() bool { return r.wrote(busyLock, since) })
}

// awaitRenewal is like awaitOutcome for a fault that the holder's lease must survive.
func (r *run) awaitRenewal() {
	r.t.Helper()
	r.awaitOutcome()
	if r.resource.latest(r.held).Lost {
		r.t.Error("the holder lost its lease")
	}
}
