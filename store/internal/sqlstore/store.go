package sqlstore

import (
	"cmp"
	"context"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/lockerr"
	"github.com/holdfast-go/holdfast/internal/task"
	"github.com/holdfast-go/holdfast/store/internal/announce"
	"github.com/holdfast-go/holdfast/store/internal/storeutil"
)

// A Store implements driver.Store on a Backend.
type Store struct {
	backend Backend
	profile driver.Profile

	sender   *sender
	scarcity *scarcity
	guard    *guard
	sweeper  sweeper

	// These wake waiters.
	poller      *poller
	queuePoller *queuePoller
	signals     *signalSender

	acquires, releases *batcher
	// abandons has the releases of owners that got no grant. They rarely apply, and MySQL
	// cannot always tell which operations of a mixed batch did.
	abandons *batcher

	// These serve mutexes without Fair.
	contenders contenders
	notes      *waitNotes
	waits      *announce.Set // decides when to write the notes
	noteReads  *batcher
	notesPause failurePause

	// These serve fair requests.
	tickets    *ticketSet
	queueReads *batcher

	// These serve read-write locks.
	writes, shares, readerReleases, settles *batcher

	// These serve semaphores, which also use settles.
	admissions, permitReleases *batcher

	// These serve values.
	gets, puts  *batcher
	putsInDoubt atomic.Bool // see confirmed

	tasks        *task.Group
	closeBackend sync.Once
}

var (
	_ driver.Store          = (*Store)(nil)
	_ driver.Inspector      = (*Store)(nil)
	_ driver.Breaker        = (*Store)(nil)
	_ driver.Pinger         = (*Store)(nil)
	_ driver.Doctor         = (*Store)(nil)
	_ driver.Watcher        = (*Store)(nil)
	_ driver.WaitTracker    = (*Store)(nil)
	_ driver.Host           = (*Store)(nil)
	_ driver.Initializer    = (*Store)(nil)
	_ driver.Downgrader     = (*Store)(nil)
	_ driver.QueueInspector = (*Store)(nil)
	_ driver.ValueStore     = (*Store)(nil)
	_ driver.TimeSource     = (*Store)(nil)
	_ driver.Transferer     = (*Store)(nil)

	_ driver.ConnectionCounter = (*Store)(nil)
)

// New returns a Store that owns b. It sends no request.
func New(b Backend, p driver.Profile) *Store {
	p.Fair, p.Blocks, p.Kinds = true, true, []driver.Kind{driver.Read, driver.Write, driver.Permit}
	p.Values, p.Transfers, p.MaxPoll = driver.AtomicValues, true, maxPoll
	p.Batches = true
	s := &Store{backend: b, profile: p, tasks: task.NewGroup()}
	s.sender, s.scarcity = newSender(b, s.tasks)
	s.guard = newGuard(b, s.tasks, s.sender)
	s.sweeper.init(b, s.tasks, s.sender, &s.scarcity.holds)
	s.poller = newPoller(b, s.tasks, s.sender, s.scarcity, s.guard)
	s.queuePoller = newQueuePoller(b, s.tasks, s.sender, s.scarcity, s.guard, s.poller)
	s.signals = newSignalSender(b, s.tasks, s.scarcity.hasRoom)
	s.tickets = newTicketSet(b, s.tasks, s.sender, s.scarcity.pace)
	s.notes = newWaitNotes(b, s.sender, s.scarcity.pace, s.guard.holdsOff)
	s.waits = announce.NewSet(s.tasks, s.notes)
	s.contenders = contenders{disconnects: s.scarcity.disconnects, hurryNote: s.waits.Hurry}
	s.makeBatchers()
	return s
}

func (s *Store) makeBatchers() {
	b, batch := s.backend, s.sender.newBatcher
	s.acquires = batch(s.acquire(""))
	s.releases = batch(s.sender.update(b.Release))
	s.abandons = batch(s.sender.update(b.Release))
	s.noteReads = batch(statement{run: s.readNotes, sharedNames: true})
	s.queueReads = batch(statement{run: s.readQueues, sharedNames: true})
	s.writes = batch(s.acquire(WritePrefix))
	s.shares = batch(statement{run: s.share, repeat: undecidedReader})
	s.readerReleases = batch(s.sender.update(b.ReleaseShared))
	s.settles = batch(statement{run: s.settleBatch, repeat: func(op *Op) bool { return !op.Applied }, sharedNames: true})
	s.admissions = batch(statement{run: s.admitBatch, repeat: undecidedPermits})
	s.permitReleases = batch(s.sender.update(b.ReleasePermits))
	s.gets = batch(statement{run: s.scarcity.spared(s.getBatch), sharedNames: true})
	s.puts = batch(statement{run: s.scarcity.spared(s.putBatch), size: b.MaxPuts()})
}

// AllowStalls lets tickets and background requests last d longer, for tests on a busy machine.
// The lock's TTL still limits a ticket. It must be called before the first request.
func (s *Store) AllowStalls(d time.Duration) { s.sender.stall = d }

// Profile implements driver.Store.
func (s *Store) Profile() driver.Profile { return s.profile }

// Close implements driver.Store.
func (s *Store) Close(ctx context.Context) error {
	s.sweeper.finish(ctx)
	s.waits.Finish(ctx)
	s.tasks.Stop()
	s.tasks.Wait()
	s.closeBackend.Do(s.backend.Close)
	return nil
}

// Ping implements driver.Pinger. It accepts a database without the tables.
func (s *Store) Ping(ctx context.Context) error {
	return s.sender.requestPatiently(ctx, maxRefusals, s.backend.Ping)
}

// Try implements driver.Store.
func (s *Store) Try(ctx context.Context, r driver.Request) (driver.Grant, error) {
	sent := time.Now()
	if err := storeutil.CheckRequest(&s.profile, r); err != nil {
		return driver.Grant{}, err
	}
	if r.Queue && !r.Fair {
		return driver.Grant{}, fmt.Errorf("%w: the %s store queues only fair requests", driver.ErrRefused, s.profile.Name)
	}
	if r.NotAfter.IsZero() {
		r.NotAfter = sent.Add(Retention)
	}
	s.scarcity.beginTry()
	defer s.scarcity.endTry()
	return s.tryUnlessVanished(ctx, r, func() (driver.Grant, error) {
		if r.Fair || r.Kind == driver.Permit {
			return s.tryFair(ctx, r, sent)
		}
		return s.tryUnfair(ctx, r, sent)
	})
}

// tryUnlessVanished calls try, unless a hold that the client has waited for may have vanished.
func (s *Store) tryUnlessVanished(ctx context.Context, r driver.Request, try func() (driver.Grant, error)) (driver.Grant, error) {
	if s.guard.beforeTry(r.Name) {
		if err := s.guard.look(ctx, r.Name); err != nil {
			return driver.Grant{}, beforeRequest(err)
		}
	}
	if err := s.guard.refusal(r.Name); err != nil {
		s.tickets.retire(ticketID(r.Name, r.Owner))
		return driver.Grant{}, err
	}
	g, err := try()
	if _, busy := err.(*driver.Busy); busy {
		return g, cmp.Or(s.guard.refusal(r.Name), err)
	}
	if err != nil {
		return g, err
	}
	if refusal := s.guard.refusal(r.Name); refusal != nil { // The request has met missing tables.
		if _, err := s.Release(ctx, g.Hold); err != nil {
			return driver.Grant{}, s.sender.afterWrite(err)
		}
		return driver.Grant{}, refusal
	}
	s.guard.recordGrant(r.Name)
	return g, nil
}

// maxBlock keeps tokens from running ahead of the clock, on which they rely after a loss
// of data. A grant and its release take more than this many microseconds.
const maxBlock = 64

// try acquires the lock regardless of tickets.
func (s *Store) try(ctx context.Context, r driver.Request, sent time.Time) (driver.Grant, error) {
	spare := int64(min(max(r.Block, 1), maxBlock) - 1)
	op := Op{Name: r.Name, Owner: r.Owner, TTL: roundUp(r.TTL), Floor: r.Floor, Spare: spare, NotAfter: r.NotAfter}
	requests := s.acquires
	switch r.Kind {
	case driver.Read:
		requests, spare, op.ID = s.shares, 0, ticketID(r.Name, r.Owner)
	case driver.Write:
		requests = s.writes
	}
	for {
		c := &call{Op: op}
		if err := requests.do(ctx, c); err != nil {
			return driver.Grant{}, err
		}
		if c.Applied {
			if !isShared(r.Kind) {
				s.signals.add(r.Name, r.Owner)
			}
			return s.granted(r, c.Row, spare, sent), nil
		}
		if row := s.holder(ctx, r.Name, c.Row); row.live() {
			return driver.Grant{}, row.refusal(r.Kind, observation{token: row.Token, state: row.State, at: time.Now()})
		}
	}
}

// granted records and returns the grant of the hold in row.
func (s *Store) granted(r driver.Request, row Row, spare int64, sent time.Time) driver.Grant {
	s.scarcity.holds.record(r.Name, r.Owner, sent.Add(max(row.Left, r.TTL)))
	s.sweeper.recordUse()
	return driver.Grant{
		Hold:  driver.Hold{Name: r.Name, Kind: r.Kind, Owner: r.Owner, Token: row.Token, TTL: r.TTL, NotAfter: r.NotAfter},
		First: row.Token - spare, Last: row.Token,
		Validity: driver.Validity{Sent: sent, TTL: max(row.Left, r.TTL)},
	}
}

// acquire returns the statement that grants exclusive holds. The prefix tells their kind.
func (s *Store) acquire(prefix string) statement {
	return statement{exclusive: true, repeat: undecided, run: func(ctx context.Context, ops []*Op) error {
		return s.sender.withTables(ctx, createTables, func() error { return s.backend.Acquire(ctx, prefix+s.sender.client, ops) })
	}}
}

// undecided reports whether an acquire found neither a free lock nor a holder, as when
// the row changed during the statement.
func undecided(op *Op) bool { return !op.Applied && !op.Row.live() }

// Renew implements driver.Store.
func (s *Store) Renew(ctx context.Context, hs []driver.Hold, done func(int, driver.Validity, error)) {
	sent := time.Now()
	s.sender.recordRenewal(sent)
	defer s.sweeper.recordRenewal(sent)
	var lost []*call
	finish := func(c *call, err error) {
		var v driver.Validity
		switch {
		case err != nil:
		case c.Applied:
			v = driver.Validity{Sent: sent, TTL: max(c.Row.Left, hs[c.index].TTL)}
			s.scarcity.holds.record(c.Name, c.Owner, sent.Add(v.TTL))
		default:
			lost = append(lost, c)
			return
		}
		done(c.index, v, err)
	}
	var shared []*call
	exclusive := make([]*call, 0, len(hs))
	for i, h := range hs {
		if isShared(h.Kind) {
			shared = append(shared, &call{Op: sharedOp(h), index: i})
		} else {
			exclusive = append(exclusive, &call{Op: Op{Name: h.Name, Owner: h.Owner, Token: h.Token, TTL: roundUp(h.TTL)}, index: i})
		}
	}
	s.sender.send(ctx, s.sender.renewal(s.backend.Renew), exclusive, false, func(c *call, err error) {
		if h := hs[c.index]; err == nil && !c.Applied && h.Kind == driver.Write && c.Row.Owner != h.Owner {
			shared = append(shared, &call{Op: sharedOp(h), index: c.index}) // It may have been downgraded.
		} else {
			finish(c, err)
		}
	})
	if len(shared) > 0 {
		s.sender.send(ctx, s.sender.renewal(s.backend.RenewShared), shared, false, finish)
	}
	vanished := s.guard.vanished(ctx, lost)
	for _, c := range lost {
		s.scarcity.holds.remove(c.Name, c.Owner)
		if err := loss(&c.Op); err == driver.ErrGone && vanished[c.Name] {
			done(c.index, driver.Validity{}, lockerr.Matching(errVanished, err))
		} else {
			done(c.index, driver.Validity{}, err)
		}
	}
}

// PatientRenewals implements driver.Overlapper.
func (s *Store) PatientRenewals() int {
	return min(cmp.Or(s.backend.PoolSize(), MaxCalls), MaxCalls) - 1
}

// loss returns the error for an operation that found no hold to change.
func loss(op *Op) error {
	if op.Row.live() && op.Row.State == Revoked && op.Row.Owner == op.Owner {
		return driver.ErrRevoked
	}
	return driver.ErrGone
}

// Release implements driver.Store.
func (s *Store) Release(ctx context.Context, h driver.Hold) (released driver.Released, err error) {
	queued := s.tickets.inUse() && s.tickets.retire(ticketID(h.Name, h.Owner))
	if !isShared(h.Kind) {
		lower := s.signals.remove(h.Name, h.Owner)
		released, err = s.releaseExclusive(ctx, h)
		lower(released.Waiters != 0)
	}
	// A writer can become a reader at any time, but not the reverse, so this order finds it.
	if isShared(h.Kind) || h.Kind == driver.Write && err == nil && !released.Freed {
		released, err = s.releaseShared(ctx, h)
	}
	if err == nil {
		s.scarcity.holds.remove(h.Name, h.Owner)
	}
	if err == nil && !released.Freed && h.Token != 0 && released.Token == 0 && s.guard.vanished(ctx, []*call{{Op: Op{Name: h.Name}}})[h.Name] {
		released.Cause = errVanished
	}
	if err == nil && queued {
		// A failure must not hide that the hold has ended. The ticket then expires.
		if err := s.dequeue(ctx, ticketID(h.Name, h.Owner)); err != nil && !released.Freed {
			return driver.Released{}, err
		}
	}
	return released, err
}

func (s *Store) releaseExclusive(ctx context.Context, h driver.Hold) (driver.Released, error) {
	c := &call{Op: Op{Name: h.Name, Owner: h.Owner, Token: h.Token, TTL: roundUp(max(h.Rest, 0))}}
	requests := s.releases
	if h.Token == 0 {
		requests = s.abandons
	}
	sent := time.Now()
	if err := requests.do(ctx, c); err != nil {
		return driver.Released{}, err
	}
	if c.Applied {
		c.Row.Token = max(c.Row.Token, h.Token)
		c.Waiters = cmp.Or(s.contenders.recordRelease(h.Name), c.Waiters) // The row knows only of those that race.
		if c.Waiters != 0 && time.Since(sent) < slowNotes {
			s.contenders.add(h)
		}
		s.poller.wake(h.Name)
		s.sweeper.recordUse()
	}
	return driver.Released{Freed: c.Applied, Token: c.Row.Token, Waiters: c.Waiters}, nil
}

// Connections implements driver.ConnectionCounter.
func (s *Store) Connections(ctx context.Context) (driver.Connections, error) {
	var n Connections
	err := s.sender.requestPatiently(ctx, 0, func(ctx context.Context) (err error) {
		n, err = s.backend.Connections(ctx)
		return err
	})
	if err != nil || n.Limit == 0 {
		return driver.Connections{}, err
	}
	s.scarcity.recordLeft(n.Limit - n.Used)
	return driver.Connections{Used: n.Used, Limit: n.Limit, PerHolder: 1}, nil
}
