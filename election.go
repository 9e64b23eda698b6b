package holdfast

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"iter"
	"math"
	"time"
	"unicode/utf8"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/backoff"
	"github.com/holdfast-go/holdfast/internal/engine"
	"github.com/holdfast-go/holdfast/internal/epoch"
	"github.com/holdfast-go/holdfast/internal/lockerr"
	"github.com/holdfast-go/holdfast/internal/record"
)

// MaxValueBytes is the length limit of a leader's value and of the details of a run's outcome.
const MaxValueBytes = 4096

// An Election chooses one leader among all clients of a store, and tells the others who it is.
//
// The leader holds the [Mutex] of the same name, so its [Lease] has a fencing token and a context
// that ends if it is deposed. It resigns with [Lease.Unlock].
//
// While a plain Mutex or another library holds that mutex, there is no leader.
type Election struct {
	lock            Mutex
	progressTimeout time.Duration
}

// ElectionOptions configures an [Election]. Its fields are as in
// [MutexOptions].
type ElectionOptions struct {
	// TTL is how long a leader that has crashed keeps others from being elected.
	TTL time.Duration

	// MaxHold ends a leader's lease this long after it was elected.
	MaxHold time.Duration

	// ProgressTimeout ends a leader's lease with [ErrNoProgress] if this long passes without a
	// call of [Lease.Progress], so that a leader that hangs is replaced. It first counts from the
	// return of Campaign. As after MaxHold, renewals stop, and the lock stays held until Unlock
	// or its expiry. The client's next Campaign then pauses for a second, so that a standby goes
	// first. Zero means no limit.
	ProgressTimeout time.Duration

	// Margin is the time to stop if renewals fail.
	Margin time.Duration

	// Wait limits how long Campaign waits.
	Wait time.Duration

	// Patience is how long Campaign and Observe keep retrying while the store is unavailable.
	// Unless Wait is set, the default is no limit, because both usually run for as long as the
	// program.
	Patience time.Duration
}

// A Leader describes the leader of an [Election]. The zero Leader means that there is none.
// Anyone who can write to the store controls its strings.
type Leader struct {
	Value string // what the leader published, such as its address
	Token int64  // the fencing token of its lease; a later leader has a greater one, unless the store loses data
	Host  string
	PID   int
}

// Election returns the election with the given name.
func (c *Client) Election(name string, o *ElectionOptions) *Election {
	o = cmp.Or(o, new(ElectionOptions))
	// Observers match the lease's token with the lock's, so a grant must have only one.
	return &Election{progressTimeout: o.ProgressTimeout, lock: Mutex{client: c, name: name, kind: driver.Mutex, neverReentrant: true, opts: MutexOptions{
		TTL: o.TTL, MaxHold: o.MaxHold, Margin: o.Margin, Wait: o.Wait, Patience: electionPatience(o), NoHandoff: true,
	}}}
}

func electionPatience(o *ElectionOptions) time.Duration {
	if o.Wait == 0 {
		return cmp.Or(o.Patience, -1)
	}
	return o.Patience
}

// Name returns the election's name.
func (e *Election) Name() string {
	if e == nil {
		return ""
	}
	return e.lock.name
}

// Campaign waits until the caller is elected, publishes value and returns the leader's lease.
// The value is UTF-8 text of at most [MaxValueBytes], and may be empty. The errors are those of
// [Mutex.Lock].
func (e *Election) Campaign(ctx context.Context, value string) (*Lease, error) {
	return e.campaign(ctx, value, true)
}

// TryCampaign is like [Election.Campaign], but returns a [*HeldError] if there is a leader.
func (e *Election) TryCampaign(ctx context.Context, value string) (*Lease, error) {
	return e.campaign(ctx, value, false)
}

// Do campaigns, runs fn as the leader and resigns. See [Mutex.Do]. To campaign again after a
// loss, call Do in a loop. It returns only after fn, so a call that hangs is not started again.
func (e *Election) Do(ctx context.Context, value string, fn func(ctx context.Context, lease *Lease) error) error {
	l, err := e.Campaign(ctx, value)
	if err != nil {
		return err
	}
	return l.do(ctx, fn)
}

// TryDo is like [Election.Do], but does not wait.
func (e *Election) TryDo(ctx context.Context, value string, fn func(ctx context.Context, lease *Lease) error) error {
	l, err := e.TryCampaign(ctx, value)
	if err != nil {
		return err
	}
	return l.do(ctx, fn)
}

func (e *Election) campaign(ctx context.Context, value string, wait bool) (*Lease, error) {
	if err := cmp.Or(checkText("value", value), e.check(ctx)); err != nil {
		return nil, wrapContext(ctx, "campaign for", e.Name(), err)
	}
	if err := checkProgressTimeout(e.progressTimeout); err != nil {
		return nil, wrap("campaign for", e.Name(), err)
	}
	lock := e.lock.TryLock
	if wait {
		lock = e.lock.Lock
	}
	for {
		l, err := lock(ctx)
		if err != nil {
			return nil, err
		}
		if err = e.publish(ctx, l, value); err == nil {
			l.inseparable = true
			e.watchProgress(ctx, l)
			return l, nil
		}
		_ = l.unlock() // a failed release continues in the background
		// A campaign without limits also outlasts an outage that begins right after the grant.
		endless := wait && e.lock.opts.Wait == 0 && e.lock.opts.Patience < 0
		if !endless || !errors.Is(err, ErrUnavailable) || ctx.Err() != nil {
			return nil, wrapContext(ctx, "campaign for", e.Name(), err)
		}
	}
}

// publish writes the leader's record, and keeps it in the store until the lease ends. Each
// leader has an even version for its start and the next one for its end. They follow from its
// token, so no write of an earlier leader can replace the record while tokens grow.
func (e *Election) publish(ctx context.Context, l *Lease, value string) error {
	c, h := e.lock.client, l.handle
	if h.Token() >= math.MaxInt64/2 {
		return fmt.Errorf("%w: token %d is too large for an election", ErrRefused, h.Token())
	}
	r := record.Record{Name: e.lock.name, Version: 2 * h.Token(), Kind: record.Election, Token: h.Token(), Text: value}
	r.Host, r.PID = c.hostAndPID()
	patience := func() time.Duration { return max(time.Until(l.Deadline()), 0) }
	old, err := c.records.Get(ctx, r.Name, patience())
	if err != nil {
		return lockerr.Attribute(err, lockerr.DeadlineSetting)
	}
	res, err := c.putLeader(ctx, h, r, old, patience)
	switch {
	case err != nil:
		return lockerr.Attribute(err, lockerr.DeadlineSetting)
	case h.Err() != nil:
		return fmt.Errorf("%w: the lease ended before its value was published: %v", ErrUnavailable, h.Err())
	case !res.Written:
		return fmt.Errorf("%w: the store no longer had the lock when its value was to be published", ErrLost)
	}
	released := make(chan error, 1)
	l.released = released
	if !c.engine.GoUntilClose(func(context.Context) { c.keepPublished(h, res.Stored, released) }) {
		return ErrClosed
	}
	return nil
}

// putLeader writes r in place of stored. After a loss of data, an earlier leader's version can be
// too high for r, so r is raised above it if the store still has the hold. A valid lease does not
// prove that, and without the hold, stored may be the record of a successor.
func (c *Client) putLeader(ctx context.Context, h *engine.Handle, r, stored record.Record, patience func() time.Duration) (record.Result, error) {
	for {
		if err := stored.Check(record.Election); err != nil {
			return record.Result{}, err
		}
		next, ifAtMost := r, r.Version
		if stored.Version >= r.Version {
			if stored.Version >= math.MaxInt64-1 {
				return record.Result{}, fmt.Errorf("%w: the version of the election's record is too large; delete it from the store", ErrRefused)
			}
			if held, err := c.records.ConfirmHold(ctx, h, patience()); !held {
				return record.Result{}, err
			}
			next.Version, ifAtMost = stored.Version/2*2+2, stored.Version
		}
		res, err := c.records.Put(ctx, next, ifAtMost, record.IdleTTL, patience())
		if err != nil || res.Written {
			return res, err
		}
		stored = res.Stored
	}
}

// republishInterval is how often a leader rewrites its record, which renews it and restores it
// if the store has lost it.
const republishInterval = 30 * time.Second

// keepPublished takes the handle rather than the lease, so that a dropped lease is reported.
func (c *Client) keepPublished(h *engine.Handle, r record.Record, released <-chan error) {
	leading, cancel := context.WithCancelCause(context.Background())
	h.CancelAtEnd(leading, cancel)
	// A quorum's nodes may lose their data one after the other, a MaxTTL apart.
	interval := min(republishInterval, engine.MaxTTL(c.profile)/2)
	written := time.Now()
	for backoff.Sleep(leading, interval); leading.Err() == nil; backoff.Sleep(leading, interval) {
		if h.RenewsSlowly() && time.Since(written) < record.IdleTTL/2 {
			continue
		}
		if res, _ := c.putLeader(leading, h, r, record.Record{}, func() time.Duration { return republishInterval }); res.Written {
			r, written = res.Stored, time.Now()
		}
	}
	// Without a confirmed release, the store may have lost its data and have a successor with a lower version.
	if !errors.Is(h.Err(), ErrNotHeld) || <-released != nil {
		if stored, _ := c.records.Get(context.Background(), r.Name, 0); c.newLeader(stored) != c.newLeader(r) {
			return
		}
	}
	// This only wakes the observers. Without it they notice at their next poll.
	end := record.Record{Name: r.Name, Version: r.Version + 1, Kind: record.Election}
	_, _ = c.records.Put(context.Background(), end, end.Version, record.IdleTTL, 0)
}

// Leader returns the current leader, or [ErrNotHeld] if there is none. The leader may change at
// any time, so send its token with a request that only it may serve.
func (e *Election) Leader(ctx context.Context) (Leader, error) {
	var r record.Record
	err := e.checkLookup(ctx)
	if err == nil {
		r, _, err = e.read(ctx)
	}
	if err == nil && r.Token == 0 {
		err = notHeldError("there is no leader")
	}
	return e.lock.client.newLeader(r), wrapContext(ctx, "look up the leader of", e.Name(), err)
}

// Observe yields the current leader and then each change, with the zero Leader while there is
// none. It may skip a leader whose term was brief. The iteration ends with an error when ctx is
// done, the client is closed, or ElectionOptions.Patience runs out.
//
// The observers of one client share their requests.
//
// Observers notice a crashed leader only when its lock expires. After the store has lost its data,
// they may miss the new leader for up to 35 s.
func (e *Election) Observe(ctx context.Context) iter.Seq2[Leader, error] {
	return func(yield func(Leader, error) bool) {
		if err := e.checkLookup(ctx); err != nil {
			yield(Leader{}, wrapContext(ctx, "observe", e.Name(), err))
			return
		}
		records := e.lock.client.records
		src := record.Source{Kind: record.Election, Name: e.lock.name, Read: e.read, Wait: records.WaitValue}
		last := Leader{Token: -1}
		for r, err := range records.Follow(ctx, src, cmp.Or(e.lock.opts.Patience, -1)) {
			leader := e.lock.client.newLeader(r)
			if err == nil && leader == last { // A token can repeat after a loss of data.
				continue
			}
			if last = leader; !yield(leader, wrapContext(ctx, "observe", e.Name(), err)) {
				return
			}
		}
	}
}

// read returns the election's record, and the time until the leader's lock expires.
func (e *Election) read(ctx context.Context) (record.Record, time.Duration, error) {
	r, err := e.lock.client.records.Get(ctx, e.lock.name, 0)
	if err = cmp.Or(err, r.Check(record.Election)); err != nil {
		return record.Record{}, 0, err
	}
	return e.lock.client.records.ConfirmLeader(ctx, r)
}

func (c *Client) newLeader(r record.Record) Leader {
	return Leader{Value: r.Text, Token: epoch.Add(r.Token, c.Epoch()), Host: r.Host, PID: r.PID}
}

func (e *Election) check(ctx context.Context) error {
	if e == nil {
		return errNoClient
	}
	return e.lock.checkWithRecord(ctx, record.Election)
}

// checkLookup is like check, but accepts options that only a campaign would use.
func (e *Election) checkLookup(ctx context.Context) error {
	if e == nil {
		return errNoClient
	}
	if err := e.lock.client.checkRecordCall(e.lock.name, record.Election); err != nil {
		return err
	}
	return e.lock.client.checkActive(ctx)
}

func checkText(what, s string) error {
	switch {
	case len(s) > MaxValueBytes:
		return lockerr.Invalid("the %s has %d bytes; use at most %d", what, len(s), MaxValueBytes)
	case !utf8.ValidString(s):
		return lockerr.Invalid("the %s is not UTF-8; encode it first, for example in hex", what)
	}
	return nil
}
