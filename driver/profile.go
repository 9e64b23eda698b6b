package driver

import (
	"slices"
	"time"
)

// Clock identifies the clock that a store uses for expiry.
type Clock uint8

// Expiry clocks.
const (
	WallClock    Clock = iota // another machine's clock, which keeps running while this one is suspended
	SharedClock               // this machine's monotonic clock, which stops during suspend
	SessionClock              // a session that the store itself keeps alive
)

// Weakness is a fault that a store does not tolerate. Stores must not define their
// own. Some values skip conformance cases. Each has a row in
// driver/README.md, so every skipped case is a documented weakness.
type Weakness string

// Known weaknesses.
const (
	LosesOnRestart    Weakness = "loses holds when the store restarts"
	LosesOnFailover   Weakness = "may lose holds in a failover"
	LosesOnEviction   Weakness = "may lose holds when the store evicts"
	ClockStep         Weakness = "a step of the store's clock moves expiry"
	LateDuplicates    Weakness = "cannot refuse a request that arrives late"
	TokenNeedsClock   Weakness = "tokens need the store's clock after a loss of data"
	TokensRestart     Weakness = "tokens start again when their counter is lost"
	ForeignHasNoToken Weakness = "foreign holders take no token"
	SessionTTL        Weakness = "the session, not the request, sets the TTL"
)

// Profile describes a store.
type Profile struct {
	Name           string        // used in messages, such as "memory" or "sqlite"
	MinTTL, MaxTTL time.Duration // a MaxTTL of 0 means no limit
	Unit           time.Duration // the store's time resolution
	MaxName        int           // maximum name length in bytes; 0 means MaxNameBytes
	Clock          Clock
	Signals        bool // a release wakes Wait without polling; the engine ignores this field
	Queue          bool // supports Request.Queue
	Fair           bool // supports Request.Queue together with Request.Fair; Queue implies it
	Blocks         bool // may reserve token blocks
	Weak           []Weakness

	// Place tells people where the locks are once all defaults have been applied, as in
	// "database 0". It has no secrets, and may be empty.
	Place string

	// LooseQueue means that a store with Fair also wants Request.Queue without Request.Fair.
	// It need not keep the order of such requests, or give them tickets at all.
	LooseQueue bool

	// Batches means that concurrent releases share their requests and connections. The engine then
	// has hundreds of background releases in flight instead of a few.
	Batches bool

	// MaxPoll is the longest time between the polls of a waiter without a ticket, or 0 if such
	// waiters do not poll. That time must also be at most half of the wait for the current hold.
	// A client that has had more than its share leaves the lock free for longer than that.
	MaxPoll time.Duration

	Kinds    []Kind // the supported kinds other than Mutex
	KindHint string // what users can do about a missing kind, such as "use the hash layout"; may be empty

	Values    ValueSupport // see ValueStore
	Latches   bool         // the store is a Latcher
	Transfers bool         // the store is a Transferer
}

// Supports reports whether the store has locks of kind k.
func (p Profile) Supports(k Kind) bool { return k == Mutex || slices.Contains(p.Kinds, k) }

// Has reports whether the store declares w.
func (p Profile) Has(w Weakness) bool {
	return slices.Contains(p.Weak, w)
}
