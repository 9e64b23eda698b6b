// Package driver defines the interfaces that a lock store implements. It is for store
// authors; applications use package holdfast.
//
// # Responsibilities
//
// A store performs single atomic operations and notifies waiters of changes. Its Try
// never waits for a holder. It never renews a hold on its own, and retries a request that
// may have run only if it can tell whether it did. It does not deal with leases, the
// application's contexts or safety margins.
//
// The engine, which implements package holdfast, does the rest. It waits, retries,
// tracks validity, renews, releases abandoned holds in the background, and adds
// context to errors. Cancellation, backoff and background release are therefore
// implemented once, and a store can be composed of other stores.
//
// All methods must be safe for concurrent use. A store must not retain an argument
// after the call returns, except for the functions passed to Attach.
//
// # Ownership
//
// A hold is the store's record of one grant. It belongs to the owner ID in the
// request, which has the form "<client uuid>:<63 bits in decimal>". The engine
// generates a new owner ID for every acquisition, and never acquires with an ID again
// after sending a release for it. A store may therefore treat a request with the same
// owner ID and lock name as a resend of the same acquisition.
//
// # Duplicate, late and reordered requests
//
// The network may duplicate any request, or deliver it after its caller has given up.
// Each operation is defined so that it still takes effect only once.
//
// Try:
//   - A duplicate returns the same hold with its original token, and raises the
//     remaining TTL to the request's.
//   - After Release, it is refused if NotAfter has passed. To cover the time
//     before that, the engine releases again after NotAfter whenever a Try got
//     no reply.
//   - After a grant to another owner, it returns Busy.
//
// Renew:
//   - A duplicate raises the TTL again or leaves it unchanged.
//   - After Release or a grant to another owner, it finds no hold for its owner
//     and writes nothing.
//   - After a Renew with a longer TTL, it changes nothing.
//
// Release:
//   - A duplicate finds no hold for its owner and writes nothing.
//   - After a grant to another owner, it writes nothing.
//   - It never changes a tombstone (see Store.Release).
//
// Break:
//   - A duplicate changes nothing: either the owner and token no longer match,
//     or the hold is already revoked.
//   - After a grant to another owner, it writes nothing.
//
// # Time
//
// Only the store's clock decides when a hold expires. TTLs are sent as durations, so
// expiry never depends on a client's clock. No request other than Release and
// Break may shorten a hold.
//
// # Queues
//
// If Profile.Queue is set, the engine sets Request.Queue for callers that will wait. A
// Try that returns Busy then leaves a ticket for the owner, and tickets are granted in
// order of arrival. The engine alternates Wait and Try with the same owner ID, and calls
// Release if it gives up. Without Try or Wait, a ticket expires after at most one TTL or three
// seconds, whichever is longer. It should last only a few seconds however long the TTL is,
// because its client may have failed. A request without Queue leaves no ticket and is not
// granted ahead of an existing one. A client may have many tickets for one lock.
//
// Other libraries may take no tickets. A store may give them turns
// between tickets. If it cannot keep a ticket, it returns Busy without a Position, or
// ErrRefused if the request is for a Mutex and sets Fair. For other kinds it may do either.
//
// A store that sets only Profile.Fair gets Request.Queue only together with Request.Fair.
// Other requests may pass its tickets. With Profile.LooseQueue, every caller that will wait sets
// Request.Queue, but the rules for tickets still apply only to those that set Request.Fair.
//
// # Erased holds
//
// If a store's data is erased or replaced, a holder keeps its lease although the lock looks free.
// Try may be able to tell that from Request.After. It then grants nothing, and returns a Busy with
// Erased set, whose Left is at least the holder's whole TTL. The engine releases
// the owner, and keeps all of the client's calls out for that time. A release, an expiry and Break
// must not have this effect, and neither must the store's own cleanup. If the lost hold was a
// tombstone, the store may set Resting too. Nobody stays out then, unless the tombstone may have
// expired before the request.
//
// A store that can find evidence that staying out protects nobody also sets Recheck. The engine then
// sends one of the client's requests for the name at that interval, with that Busy as After. A grant,
// or a Busy without Erased, lets all calls in again. A free lock is no such evidence, and a
// request that has to stay out leaves no ticket.
//
// # Read-write locks
//
// A store may also support the kinds Read and Write. [Downgrader] gives their rules.
//
// # Semaphores
//
// A store may also support the kind Permit, and then sets Profile.Queue or Profile.Fair.
// A hold of that kind has Request.Permits of the name's Request.Capacity permits. Each hold
// has its own owner, token and expiry, and no request for one hold changes another. Its
// permits are in use until it is released or expires, even if it was revoked. A name has
// one sequence of tokens, whichever kinds it is used for.
//
// Requests always set Fair. They have no Block above 1 and no AtLeast, and their releases
// have no Rest. All requests of one owner ID have the same Permits and Capacity.
//
// A request is granted, all at once, if its permits, those of the holds and those of all
// earlier tickets together do not exceed Capacity. Wait returns for every ticket that can
// be granted, also after a ticket before it was released or has expired. Busy describes one
// of the holds, or the first ticket if there is none.
//
// The store keeps the capacity for as long as the name has holds or tickets, and no longer.
// A request with another capacity gets a [*LimitError]. A Permit request gets a [*KindError]
// while the name has a hold of another kind, and a request of another kind gets one while
// the name has a Permit hold. A store may also return these errors if the name has tickets
// but no holds. After either error the owner has no hold, and any ticket that it has
// waits for the engine's Release.
//
// # Values, latches and transfers
//
// Elections, runs per period and latches need a [ValueStore]. A [Latcher] has latches of its
// own instead. A mutex can be detached and adopted in a [Transferer].
//
// # Direct hand-off
//
// A release may grant the lock to the first ticket and notify only that ticket's client.
// The owner's next Try then finds its own hold, and its Release ends that hold. If
// Request.Handoff is set, Try may return the notified grant once without a request.
// Validity.Sent is then the time at which the client sent the request that last refreshed
// the ticket before the grant. It is never the time of the notification, which may be late.
// Validity.TTL is the time for which the release granted the lock. If that is less than the
// request's TTL, the engine confirms the grant with a Try without Handoff.
//
// # Token blocks
//
// If Profile.Blocks is set, the engine may ask for several tokens with one grant, so that
// it can pass the lock between its callers. All requests of one owner ID have the same
// Block, and a duplicate returns the same block. The last token of the block identifies
// the hold: it is the token in Hold, Holding, Released and Break. A store that declares
// TokenNeedsClock must reserve fewer tokens if blocks would put them more than 100 ms ahead of
// its clock.
//
// # Sessions
//
// In a store that declares SessionTTL, holds end with the client's session, which Close
// may end. The store keeps the session alive. The server knows no TTL, so the store itself
// deletes a hold that was not renewed in time. Validity reports the earlier of the two
// ends.
//
// A reply does not prove that the session will last for another timeout. A server that
// is cut off from its leader still answers reads, and the leader may learn of a client's
// activity only some time after it confirmed a write. The store must count the timeout
// from a heartbeat that has certainly reached the server that expires sessions.
package driver

import (
	"context"
	"time"
)

// Store is one client's connection to a lock store. The package's other interfaces are optional,
// and mark the ways in which stores differ.
type Store interface {
	// Attach is called once, before any request. The store may call notify from any
	// goroutine until Close returns, but not while it holds one of its mutexes.
	Attach(info ClientInfo, notify func(Event))

	// Try makes one attempt to acquire the lock. It never waits for a holder, and returns
	// at the latest when ctx is done. The engine sets the deadline of ctx to r.NotAfter,
	// and may cancel it earlier if the store is a Leaver. An attempt may take several
	// requests, and Try may start again after a reply that proves that it got no hold.
	//
	// It returns a Grant or one of these errors:
	//   - *Busy: another owner holds the lock, or the request was queued (r.Queue).
	//   - ErrKind: the value stored under the name is not a lock of this kind. This
	//     includes *KindError and *LimitError.
	//   - ErrCorrupt: Holdfast's own data is unreadable. Nothing was acquired.
	//   - ErrRefused: the store rejected the request without running it.
	//   - ErrUnavailable: the request was never sent.
	//   - ErrNotReplicated: the lock was granted, but the grant must not be used.
	//   - ErrUnknown: the request may have run, or may still run until r.NotAfter.
	//
	// If r.Owner already holds the lock, Try returns that hold with its original token
	// and a TTL of at least r.TTL. A store that releases failed attempts itself, as a
	// quorum does, uses a new owner ID of the same client for each attempt and returns
	// it in Grant.Hold.
	Try(ctx context.Context, r Request) (Grant, error)

	// Wait blocks until another Try for r may succeed. b is the result of the latest
	// Try. Wait returns nil:
	//   - immediately, if a notification was sent after b.Seen was recorded;
	//   - when a notification arrives;
	//   - when b.Left has elapsed, or later if the store knows of a renewal;
	//   - after the store's poll interval, if a change may come without a
	//     notification.
	//
	// Spurious wake-ups are allowed. However, the engine calls Try each time Wait
	// returns, so a Wait that always returns immediately causes a busy loop.
	//
	// Wait returns ctx.Err() when ctx is done and ErrClosed when the store is closed. On
	// any other failure it falls back to polling. It leaves no state in the store after
	// it returns, except for the ticket that Try created.
	Wait(ctx context.Context, r Request, b *Busy) error

	// Renew raises the remaining time of each hold to its TTL, unless more time remains.
	// Before it returns, it calls done exactly once for each index, as each entry
	// completes and without holding any of the store's mutexes.
	//
	// On success, v is the validity that the store now has, which may be longer than
	// requested. The error is ErrGone if the owner does not hold the lock, ErrRevoked if
	// an operator revoked the hold, and otherwise as for Try.
	//
	// Calls may run concurrently, but the engine passes a hold to only one call at a
	// time, unless PatientRenewals allows more.
	Renew(ctx context.Context, hs []Hold, done func(i int, v Validity, err error))

	// PatientRenewals returns how many calls of Renew may wait for their replies until the
	// lease's deadline, and still leave connections for others. The result never changes.
	//
	// While such a reply is overdue, the engine makes further calls for the same holds with the
	// usual timeout. They must not wait for the first, which may be on a dead connection, or make
	// it fail. A store that cannot promise that returns 0.
	PatientRenewals() int

	// Release ends h if its owner still holds the lock, or removes the owner from the
	// queue. A revoked hold is also ended and is reported as Freed. h may be built from
	// a Request whose outcome is unknown; its Token is then 0.
	//
	// If h.Rest > 0, the hold becomes a tombstone, which keeps the lock unavailable for
	// that long to enforce a minimum hold (AtLeast). Renew does not match a tombstone,
	// and a later Release does not change it.
	//
	// The errors are those of Try, so a release that may have had an effect, or may still
	// have one, returns ErrUnknown. A nil error with Freed false means that the owner had
	// nothing to release.
	Release(ctx context.Context, h Hold) (Released, error)

	// Break revokes the hold on name, but only if it still has the given owner and
	// token. Renewals then fail with ErrRevoked, and the lock stays unavailable until
	// the hold is released or expires. If now is true, Break frees the lock immediately,
	// and renewals fail with ErrGone or ErrRevoked.
	//
	// Break returns ErrGone if there is no such hold. For a hold that is already
	// revoked, it may return nil or ErrGone. It does not check Holding.Unrecognized; its
	// caller does.
	Break(ctx context.Context, name, owner string, token int64, now bool) error

	// Inspect returns the unexpired holds of the named lock, sorted by token. If name is
	// empty, it returns those of all locks, sorted by name. That list may omit very recent
	// holds, and holds of clients that are not in the client registry.
	Inspect(ctx context.Context, name string) ([]Holding, error)

	// Tickets returns the first MaxTickets unexpired tickets of the named lock, in order of
	// arrival. It omits the tickets that Inspect reports as holds, and writes nothing.
	// The owners that are known to wait without a ticket follow, within the same limit.
	// A store without a queue may return ErrRefused.
	Tickets(ctx context.Context, name string) ([]Ticket, error)

	// Ping returns nil if the store replies and is able to grant locks. It uses no lock.
	// Its context may have no deadline. The errors are those of Try.
	Ping(ctx context.Context) error

	// Diagnose looks for conditions under which the store would lose or refuse locks, and
	// changes no lock or setting. It returns a finding for every check, including checks that
	// passed or could not run. The engine adds one of its own; see ProbeCheck.
	//
	// A composite store returns the findings of its nodes with Node set, and reports an
	// unresponsive node as a finding. An error means that the store as a whole did not reply;
	// the errors are those of Try. The context may have no deadline.
	Diagnose(ctx context.Context) ([]Finding, error)

	// Profile returns the store's capabilities and weaknesses. The result never changes.
	Profile() Profile

	// Close frees the store's own resources. It does not close a client that the user
	// supplied, and it does not release holds. Calls in flight return ErrClosed.
	Close(ctx context.Context) error
}

// Kind is the mode in which a lock is held.
type Kind uint8

// Lock kinds.
const (
	Mutex  Kind = iota + 1 // one owner
	Read                   // many owners; see Downgrader
	Write                  // one owner, who may become a reader
	Permit                 // many owners, who have up to Request.Capacity permits together
)

// String returns the kind in lower case.
func (k Kind) String() string {
	switch k {
	case Mutex:
		return "mutex"
	case Read:
		return "read"
	case Write:
		return "write"
	case Permit:
		return "permit"
	}
	return "unknown"
}

// Request is a request to acquire a lock. The engine sends only the kinds that the Profile
// supports. A store returns ErrRefused for features that it does not support.
type Request struct {
	Name     string
	Kind     Kind
	Owner    string
	TTL      time.Duration
	Queue    bool      // join a queue that is served in order of arrival
	NotAfter time.Time // deadline on the caller's clock; a network store must refuse the request after it
	Floor    int64     // the granted token must be greater than Floor
	Block    int       // number of tokens that the engine could use, up to MaxBlock; 0 means 1
	Fair     bool      // the request must not pass a ticket, even without Queue
	Handoff  bool      // a notified grant to the owner's ticket may be returned without a request
	Advance  bool      // the owner's next request may have Handoff, so a release that follows soon may grant the whole TTL
	After    *Busy     // the owner's latest Busy, or nil; the store can use it to detect lost data

	// AtLeast is the minimum hold. TTL is never shorter, so only a store whose holds can
	// end with a session needs it.
	AtLeast time.Duration

	Permits, Capacity int // for Kind Permit only; see CheckPermits
}

// MaxBlock is the largest Request.Block.
const MaxBlock = 1000

// Hold identifies a hold in calls to Renew and Release.
type Hold struct {
	Name     string
	Kind     Kind
	Owner    string
	Token    int64
	TTL      time.Duration // the remaining time that Renew raises the hold to
	NotAfter time.Time     // deadline of the latest Try, on the caller's clock
	Rest     time.Duration // for Release only: the remaining minimum hold
	Proof    any           // private to the store; the engine passes it back unread
}

// Grant is the result of a successful Try. The tokens from First to Last are reserved
// for the hold. A store may always grant a single token, with First == Last.
type Grant struct {
	Hold        Hold
	First, Last int64
	Validity    Validity
	Copies      bool // duplicates of the request were sent and may arrive until its NotAfter
}

// Validity is the period that the store confirmed: the hold lasts for TTL, counted
// from Sent. The store records Sent on entry to the call, before the request waits in
// any pool, queue or batch.
type Validity struct {
	Sent  time.Time
	TTL   time.Duration
	Early time.Duration // how much earlier the hold may expire after a failover to a server whose clock is ahead

	// Session is the timeout of the session that the hold ends with, or 0 if there is
	// none. TTL may then be less than requested. It should be at least half of Session
	// while the connection is healthy.
	Session time.Duration
}

// Busy is the error that Try returns when the store replies that the lock is held.
type Busy struct {
	Owner    string        // the holder; another library's value may have any format
	Kind     Kind          // the mode in which the lock is held
	Left     time.Duration // time until the hold expires unless renewed; -1 if it has no TTL in the server
	Resting  bool          // the lock was released, but its minimum hold (AtLeast) has not elapsed
	Reserved bool          // nobody holds the lock; Owner is an earlier waiter, if it is known
	Erased   bool          // the store has lost the hold that the owner was waiting for
	Position int           // position in the queue, where 1 is next; 0 if not queued
	Token    int64         // the lock's latest token; optional for Try, but required for Proposer.Propose
	Seen     any           // the store's notification state from before the attempt, for Wait
	Recheck  time.Duration // with Erased, how often to ask whether staying out may end; 0 for never
}

// Error omits the lock name, which the engine adds.
func (b *Busy) Error() string { return "held by " + b.Owner }

// Released is the result of Release.
type Released struct {
	Freed   bool  // this call ended the hold
	Token   int64 // the lock's latest token; 0 if unknown or no longer stored
	Waiters int   // number of other clients that are waiting; -1 if unknown
	Turns   int   // number of other clients' holds that ended since this client's latest release; 0 if none or unknown

	// Unqueued is the number of waiting clients that have no ticket, or -1 if there may be
	// any. With Profile.Queue or LooseQueue, the engine pauses only for them.
	Unqueued int

	// Cause says why the hold had already ended, if Freed is false and the store knows.
	Cause error
}
