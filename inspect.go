package holdfast

import (
	"context"
	"time"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/lockerr"
	"github.com/holdfast-go/holdfast/internal/ownerid"
	"github.com/holdfast-go/holdfast/internal/silence"
)

// A Holder describes the holder of a lock. Host, PID, Program and Label are empty if the
// holder did not register itself, as with other libraries. Anyone who can write to the
// store controls these strings, so quote them before printing them to a terminal.
type Holder struct {
	Name        string
	Key         string // the lock's name in the store, such as the full Redis key
	Kind        string // "mutex", "read", "write" or "permit"
	Owner       string // an 8-character ID of the holding client
	Fingerprint string // identifies the full owner ID without revealing it
	Host        string
	PID         int
	Program     string
	Label       string
	Token       int64     // if the holder passes the lock between goroutines, the highest token that it reserved
	Since       time.Time // zero if unknown
	Until       time.Time // when the lock expires unless renewed; zero if never, or if Session is set
	Session     bool      // the lock ends with its holder's session, as on ZooKeeper
	Resting     bool      // the lock was unlocked, but its AtLeast time has not passed
	Revoked     bool      // the lock was revoked, and the holder has not released it yet
	Foreign     bool      // another library holds it, so it has no token and Revoke cannot notify it
	Detached    bool      // the lock was detached; Host, PID, Program and Label may describe who did that
	Waiters     int       // the number of waiters, as in [Client.Waiters]; -1 if unknown
	Votes       string    // in a quorum, a comma-separated list of the servers that have the lock
	Unsure      bool      // in a quorum, too few servers replied to tell whether it is still held
	Permits     int       // in a semaphore, the number of permits held
	Limit       int       // in a semaphore, its limit; 0 if unknown

	// Unrecognized means that what is stored under the name has the format of no known lock
	// library, so it may be other data. Foreign is set too. See [RevokeOptions].
	Unrecognized bool

	// WaitersPending means that Waiters is -1 only for now, because some have just come or gone.
	WaitersPending bool

	// SilentSince is the time of the last renewal if the next one is overdue by a sixth of the TTL, but
	// at least 5 s and at most 30 s. Otherwise it is zero. Such a holder has died, is stopped or cut off,
	// or has not unlocked a lease that has ended. ZooKeeper does not show renewals.
	SilentSince time.Time
}

// Holder returns the first holder of the named lock, or [ErrNotHeld] if it is free. It
// queries the store once, and again for an agent's caller. Options.Timeout limits each request.
// A store that cannot be inspected
// returns [ErrRefused].
func (c *Client) Holder(ctx context.Context, name string) (Holder, error) {
	hs, err := c.HoldersOf(ctx, name)
	if err != nil {
		return Holder{}, err
	}
	if len(hs) == 0 {
		return Holder{}, wrap("look up", name, errFree)
	}
	return hs[0], nil
}

// HoldersOf is like [Client.Holder], but returns all holders of the named lock. A free
// lock has none, and only a read-write lock or a semaphore can have several. If too few servers
// of a quorum reply to tell who has a lock, it returns each that may, with Holder.Unsure set.
func (c *Client) HoldersOf(ctx context.Context, name string) ([]Holder, error) {
	hs, err := c.inspectName(ctx, name)
	if err != nil {
		return nil, wrap("look up", name, err)
	}
	return c.withCallers(ctx, hs), nil
}

func (c *Client) inspectName(ctx context.Context, name string) ([]driver.Holding, error) {
	if err := c.checkName(name); err != nil {
		return nil, err
	}
	return c.inspect(ctx, name)
}

// inspect returns the holds of the named lock, or of all locks if name is empty.
func (c *Client) inspect(ctx context.Context, name string) ([]driver.Holding, error) {
	return query(ctx, c, func(ctx context.Context) ([]driver.Holding, error) {
		return c.store.Inspect(ctx, name)
	})
}

// query runs a request that only reads, within the client's timeout.
func query[T any](ctx context.Context, c *Client, request func(context.Context) ([]T, error)) ([]T, error) {
	var found []T
	err := c.engine.RequestLimit().Retry(ctx, func(ctx context.Context) (err error) {
		found, err = request(ctx)
		return err
	})
	if err != nil {
		return nil, requestError(ctx, lockerr.ForRead(err))
	}
	c.engine.MarkContacted()
	return found, nil
}

// notHeldError matches ErrNotHeld, with a message for operators.
type notHeldError string

const errFree notHeldError = "nobody holds it"

func (e notHeldError) Error() string { return string(e) }
func (e notHeldError) Unwrap() error { return ErrNotHeld }

func newHolders(hs []driver.Holding) []Holder {
	var r []Holder
	for _, h := range hs {
		r = append(r, newHolder(h))
	}
	return r
}

func newHolder(h driver.Holding) Holder {
	r := Holder{
		Name: h.Name, Key: h.Key, Kind: h.Kind.String(),
		Owner: ownerid.Short(h.Owner), Fingerprint: ownerid.Fingerprint(h.Owner),
		Host: h.Client.Host, PID: h.Client.PID, Program: h.Client.Program, Label: h.Client.Label,
		Token: h.Token, Since: h.Since, Session: h.Session, Resting: h.Resting, Revoked: h.Revoked, Foreign: h.Foreign,
		Detached: h.Detached, Waiters: h.Waiters, Votes: h.Votes, Unsure: h.Unsure, Permits: h.Permits, Limit: h.Capacity,
		Unrecognized: h.Unrecognized, WaitersPending: h.WaitersPending, SilentSince: silentSince(h),
	}
	if h.Left >= 0 {
		r.Until = time.Now().Add(h.Left)
	}
	return r
}

func silentSince(h driver.Holding) time.Time {
	if d := silence.Of(h); d > 0 {
		return time.Now().Add(-d)
	}
	return time.Time{}
}

// Holders returns the holders of all locks, ordered by name. It fails if the locks of any server could
// not be read. Options.Timeout limits each request.
//
// A store may not know of very recent holds or of other libraries' locks. On Redis, a client
// registers only some tens of thousands. [Client.HoldersOf] finds any lock by its name.
func (c *Client) Holders(ctx context.Context) ([]Holder, error) {
	holders, gaps, err := c.list(ctx)
	if len(gaps.Failures) > 0 {
		return nil, gaps.Failures[0]
	}
	return holders, err
}

// list returns the holders that it can read, and the store's report of what is missing.
func (c *Client) list(ctx context.Context) (holders []Holder, found driver.Listing, err error) {
	const op = "list the holders"
	if err := c.checkOpened(); err != nil {
		return nil, found, wrap(op, "", err)
	}
	lister, ok := c.store.(driver.Lister)
	if !ok {
		hs, err := c.inspect(ctx, "")
		return c.withCallers(ctx, hs), found, wrap(op, "", err)
	}
	start := time.Now()
	err = c.engine.RequestLimit().RetryAny(ctx, func(ctx context.Context) (err error) {
		found, err = lister.List(ctx, c.opts.Timeout)
		return err
	})
	if err != nil {
		return nil, driver.Listing{}, wrap(op, "", requestError(ctx, lockerr.Explain(ctx, start, err)))
	}
	c.engine.MarkContacted()
	for i, err := range found.Failures {
		found.Failures[i] = wrap(op, "", requestError(ctx, err))
	}
	return c.withCallers(ctx, found.Holdings), found, nil
}

// A Waiter describes one waiter of a lock. Host, PID, Program and Label are empty if
// the client did not register itself. As with a [Holder], quote them before printing them.
type Waiter struct {
	Kind    string // the way in which it wants the lock: "mutex", "read", "write" or "permit"
	Owner   string // an 8-character ID of the waiting client
	Host    string
	PID     int
	Program string
	Label   string
	Since   time.Time // zero if unknown
	Foreign bool      // it waits through another library
	Permits int       // in a semaphore, the number of permits that it waits for
}

// Waiters returns the first 1,000 waiters of the named lock: those in the store's queue in the
// order in which they will be served, and then those that race for the lock, oldest first. It is
// limited by Options.Timeout. A quorum does not know its waiters, and returns [ErrRefused].
//
// Each call of an [RWMutex], a [Semaphore] or a fair [Mutex] is one waiter. The other goroutines
// of a client are one together, and none while that client holds the lock. A waiter may appear only
// after a second or two. On Redis, Holder.Waiters also counts Redisson's clients, which cannot be listed.
func (c *Client) Waiters(ctx context.Context, name string) ([]Waiter, error) {
	ws, err := c.waiters(ctx, name)
	return ws, wrap("list the waiters of", name, err)
}

func (c *Client) waiters(ctx context.Context, name string) ([]Waiter, error) {
	if err := c.checkName(name); err != nil {
		return nil, err
	}
	tickets, err := query(ctx, c, func(ctx context.Context) ([]driver.Ticket, error) {
		return c.store.Tickets(ctx, name)
	})
	if err != nil {
		return nil, err
	}
	var ws []Waiter
	for _, t := range tickets {
		ws = append(ws, Waiter{
			Kind: t.Kind.String(), Owner: ownerid.Short(t.Owner), Since: t.Since, Foreign: t.Foreign, Permits: t.Permits,
			Host: t.Client.Host, PID: t.Client.PID, Program: t.Client.Program, Label: t.Client.Label,
		})
	}
	return c.withWaitingCallers(ctx, name, ws), nil
}
