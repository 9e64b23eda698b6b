// Package shard spreads a fixed number of shards over the live workers of a group, with never two
// workers on one shard.
//
// A worker holds one permit of the semaphore GROUP, and the mutex GROUP/i for each of its shards.
// It computes its share from the semaphore's holders, so there is no leader and no stored plan.
// Rare states, such as a slow departure, are announced by holds on the semaphore GROUP/notices.
// A wrong view of the group can spoil the balance, but not the exclusion, which is that of any
// [holdfast.Mutex].
//
// Once the group has settled and no shard fails, the workers' shares differ by at most one shard. A
// slow function does not delay the other shards. With Options.Retry, a worker on which all shards
// fail leaves its share unserved. If an outage is too long for the TTL, the functions' contexts
// end, and the group forms again when the store is back. All workers need the same number of
// shards, because one key would otherwise belong to two shards.
//
// "holdfast show GROUP/7" names the holder of shard 7, and the console shows a group as one row.
// The shards of a crashed worker count as served until their locks expire.
package shard

import (
	"cmp"
	"context"
	"fmt"
	"hash/crc32"
	"log/slog"
	"math/rand/v2"
	"sync/atomic"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/backoff"
	"github.com/holdfast-go/holdfast/internal/lockerr"
)

// MaxShards is the largest number of shards. A search for a free shard can take a request for each.
const MaxShards = 1024

const (
	defaultTTL      = 30 * time.Second
	defaultInterval = 2 * time.Second
	minInterval     = 10 * time.Millisecond
)

// Options configures a [Group]. A nil *Options selects the defaults.
type Options struct {
	// TTL is how long a worker that has crashed keeps its shards. The default is the client's.
	TTL time.Duration

	// Margin is how long before a shard's lock expires its context ends if renewals fail. The
	// default is a tenth of the TTL.
	Margin time.Duration

	// Interval is how often the worker reads the group's members and adjusts its share. It is
	// at least 10 ms. The default is 2 s.
	Interval time.Duration

	// Retry keeps the worker in the group when a [Func] fails. The worker logs the error and
	// unlocks the shard. It tries that shard again after a backoff, which doubles from one
	// interval to eight, and after three failures in a row, it also lets the other workers try.
	// Without Retry, the error ends Run, and then that of each worker that takes the shard.
	Retry bool

	// Logger gets warnings about the failures that Run outlasts, and each move of a shard at the
	// level Debug. The default is slog.Default().
	Logger *slog.Logger
}

// A Func works on shard i until ctx ends, which it does when the shard moves or is lost. It must
// not unlock the lease.
type Func func(ctx context.Context, i int, lease *holdfast.Lease) error

// A Group is one worker's view of a group. It is safe for concurrent use.
type Group struct {
	locks  *holdfast.Client
	name   string
	shards int
	opts   Options

	running atomic.Bool
	tasks   taskSet
}

// New returns the group with the given name and 1 to [MaxShards] shards. All of its workers must
// give the same number. New sends no request, and leaves it to Run to report invalid arguments.
func New(locks *holdfast.Client, name string, shards int, o *Options) *Group {
	opts := *cmp.Or(o, new(Options))
	opts.TTL, opts.Interval = cmp.Or(opts.TTL, locks.TTL()), cmp.Or(opts.Interval, defaultInterval)
	opts.Logger = cmp.Or(opts.Logger, slog.Default()).With("group", name)
	return &Group{locks: locks, name: name, shards: shards, opts: opts, tasks: taskSet{byShard: map[int]*task{}}}
}

// Of returns the shard of a key: its CRC-32 (IEEE) modulo the number of shards. That will never
// change, so the result may be stored, or computed in another language.
func (g *Group) Of(key string) int {
	return int(uint64(crc32.ChecksumIEEE([]byte(key))) % uint64(max(g.shards, 1)))
}

// Held returns the lease of shard i if this worker has the shard and is not giving it up. It sends
// no request. A move waits only for the shard's [Func], so other work must use the lease's token.
func (g *Group) Held(i int) (*holdfast.Lease, bool) {
	if t := g.tasks.find(i); t != nil && t.ctx.Err() == nil {
		return t.lease, true
	}
	return nil, false
}

// Run joins the group, and calls fn in a new goroutine for each shard that this worker gets. A
// shard moves to another worker only after its fn has returned. If fn returns nil before its
// context ends, it is called again after an interval. While the group has as many workers as
// shards, further ones stand by. Until they have shown that they stay alive, which takes up to 15 s,
// new workers get one share together, so that a crash loop costs only that share. ZooKeeper does
// not show that, so each gets its own share there.
//
// Run outlasts outages of the store and the loss of its locks. If it finds that the store has lost
// its permit, it stops its shards, and waits two intervals for the other workers to do the same.
// With the default interval, each worker then stops within 2 s and starts again about 6 s later. A
// worker that is cut off or slow to stop may still overlap with the shard's next worker.
//
// In the end, Run stops all calls of fn, waits for them, leaves the group and returns:
//
//   - ctx.Err() when ctx ends;
//   - the error of a fn whose context had not ended, unless Options.Retry is set;
//   - a [*holdfast.LimitError] if the group is running with another number of shards;
//   - [holdfast.ErrRevoked] if an operator has revoked the worker's permit;
//   - [holdfast.ErrInvalid] for an invalid argument or a store without semaphores;
//   - any other error that a retry cannot cure, such as [holdfast.ErrClosed].
func (g *Group) Run(ctx context.Context, fn Func) error {
	err := g.run(ctx, fn)
	if err == ctx.Err() {
		return err
	}
	return fmt.Errorf("shard group %s: %w", lockerr.QuoteName(g.name, err), err)
}

func (g *Group) run(ctx context.Context, fn Func) error {
	switch {
	case g.shards < 1 || g.shards > MaxShards:
		return fmt.Errorf("%w: %d shards are out of range; use 1 to %d", holdfast.ErrInvalid, g.shards, MaxShards)
	case g.opts.Interval < minInterval:
		return fmt.Errorf("%w: Interval %v is too short; use at least %v", holdfast.ErrInvalid, g.opts.Interval, minInterval)
	case fn == nil:
		return fmt.Errorf("%w: the function is nil", holdfast.ErrInvalid)
	case !g.running.CompareAndSwap(false, true):
		return fmt.Errorf("%w: Run is already running; call New for each worker", holdfast.ErrInvalid)
	}
	defer g.running.Store(false)
	w := &worker{Group: g, fn: fn, failures: failures{byShard: map[int]streak{}}}
	for {
		if err := cmp.Or(w.join(ctx), ctx.Err()); err != nil {
			return err
		}
	}
}

// pause waits for about an interval, and reports whether ctx is still alive.
func (g *Group) pause(ctx context.Context) bool {
	return backoff.Sleep(ctx, g.opts.Interval-rand.N(g.opts.Interval/5))
}
