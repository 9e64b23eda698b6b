package transport

import (
	"context"
	"errors"
	"sync"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/keyspace"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/rediserr"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/script"
)

// An Op is one acquire or release of batch.lua, which documents the fields.
type Op struct {
	keyspace.LockKeys

	Code    string // the number of tokens for an acquire, or the kind of release
	Owner   string
	Millis  int64 // the TTL for an acquire, or the minimum hold for a release
	Publish string

	// Shared is set for an operation on a read-write lock or a semaphore.
	Shared bool

	// For an acquire only.
	NotAfter, Floor int64
	Ticket          string
	Life            *Life // in which the lock may be granted
	StandsIn        bool  // the lock may be granted during the pause
}

// An opState is an Op that is being sent.
type opState struct {
	Op
	master *masterState // nil for a release that must not grant
	mark   bool         // the call declares the token mark
	now    int64
	header opHeader

	// Storage for the call. The arguments are pointers to the fields above, because putting a
	// value into an interface allocates.
	call Call
	keys [opKeys + 1]string
	args [maxHeaderArgs + acquireArgs + 1]any
}

// An opHeader has the optional arguments of batch.lua. Those that are empty are not sent.
type opHeader struct {
	lifeKey, life              string // life is empty if the call must not grant
	shadowSetting, shadowIndex string
}

// len returns the number of arguments before the first series.
func (h *opHeader) len() int {
	n := 3
	if h.lifeKey != "" {
		n += 3
	}
	if h.shadowSetting != "" {
		n += 3
	}
	return n
}

// opStates holds the states of operations that have succeeded. After an error, another
// goroutine may still be sending the call.
var opStates = sync.Pool{New: func() any { return new(opState) }}

// The arguments of batch.lua.
const (
	opKeys = 3 // the lock, its counter and its queue

	maxHeaderArgs, acquireArgs, releaseArgs = 9, 6, 4

	epochArg     = 1
	unknownEpoch = "?"
)

// Acquire runs an acquire as RunBatched does. It requires NeedHandshake. The reply has the
// result of op alone. After a failover, the caller must prepare the request again.
func (t *Transport) Acquire(ctx context.Context, n *Node, op *Op, piggyback *Call) (script.Reply, error) {
	return t.sendUnlessPaused(ctx, func() (script.Reply, error) { return t.acquire(ctx, n, op, piggyback) })
}

func (t *Transport) acquire(ctx context.Context, n *Node, op *Op, piggyback *Call) (script.Reply, error) {
	m := n.master.Load()
	switch {
	case m == nil: // another goroutine has just found that the master has changed
		return script.Reply{}, ErrMasterChanged
	case m.epochErr != nil:
		return script.Reply{}, t.handleError(m.epochErr)
	}
	s := t.newOpState(n, m, op)
	if !n.Shadows() {
		s.header.shadowSetting, s.header.shadowIndex = "", ""
	}
	return t.runOp(ctx, n, t.opCall(s, &s.NotAfter, &s.Floor, &s.Ticket), piggyback)
}

// Release is like Acquire, but needs no handshake. Without one the token epoch is unknown,
// so the script cannot grant the lock to a waiter.
//
// A release that a failover interrupts is repeated on the new master. It returns the first
// reply, because the new master may already have passed the lock on.
func (t *Transport) Release(ctx context.Context, n *Node, op *Op) (script.Reply, error) {
	var first script.Reply
	replied, resent := false, false
	return t.repeatWriteOnNewMaster(ctx, func() (script.Reply, error) {
		reply, err := t.release(ctx, n, op)
		if err == nil && !replied {
			first, replied = reply, true
			first.Resent = first.Resent || resent
		}
		resent = resent || errors.Is(err, driver.ErrUnknown)
		return first, err
	})
}

func (t *Transport) release(ctx context.Context, n *Node, op *Op) (script.Reply, error) {
	m := t.validMaster(n)
	op.Life = n.KnownLife()
	c := t.releaseCall(t.newOpState(n, m, op))
	reply, err := t.runOp(ctx, n, c, nil)
	if err == nil || !errors.Is(err, ErrMasterChanged) {
		return reply, err
	}
	n.master.CompareAndSwap(m, nil)
	retry := t.releaseCall(t.newOpState(n, nil, op))
	retry.sends = c.sends
	return t.runOp(ctx, n, retry, nil)
}

func (t *Transport) newOpState(n *Node, m *masterState, op *Op) *opState {
	s := opStates.Get().(*opState)
	s.Op, s.master, s.mark, s.now = *op, m, n.UsesMark(), n.Clock.Now()
	if op.Shared {
		s.Queue = op.Stem()
	}
	s.header = opHeader{shadowSetting: n.ShadowSetting()}
	if s.header.shadowSetting != "" {
		s.header.shadowIndex = t.ShadowIndex(n, op.Lock)
	}
	switch l := op.Life; {
	case t.config.HeldLife == nil:
	case l == nil, l.Paused() && !op.StandsIn:
		s.header.lifeKey = "none"
	case l.hidden(), n.Sharded():
	case op.StandsIn: // Holders prolong the pause meanwhile.
		s.header.lifeKey, s.header.life = l.key, l.ID
	default:
		s.header.lifeKey, s.header.life = l.key, l.record
	}
	return s
}

func (t *Transport) releaseCall(op *opState) *Call {
	c := t.opCall(op, &op.Channel)
	c.Script.Grants, c.Script.SecondKey = false, script.Read
	return c
}

// opCall returns the call that runs op alone.
func (t *Transport) opCall(op *opState, lastArgs ...any) *Call {
	c := &op.call
	*c = Call{op: op, hooked: t.config.Source == rediserr.FromClient}
	var epoch any = unknownEpoch
	if m := op.master; m != nil {
		c.Script, epoch = m.batch, &m.epochText
	} else {
		c.Script = t.unpinned
	}
	c.Keys = append(op.keys[:0], op.Lock, op.Counter)
	c.Args = append(op.args[:0], &op.now, epoch, &op.Publish)
	if h := &op.header; h.lifeKey != "" {
		c.Args = append(c.Args, "@", &h.lifeKey, &h.life)
	}
	if h := &op.header; h.shadowSetting != "" {
		c.Args = append(c.Args, "#", &h.shadowSetting, &h.shadowIndex)
	}
	c.Args = append(append(c.Args, &op.Code, &op.Owner, &op.Millis), lastArgs...)
	switch {
	case op.mark:
		c.Keys = append(c.Keys, op.Queue, t.config.MarkKey)
	case !op.Shared && (t.cluster != nil || t.hidesServers): // the queue is usually missing; see afterRedirect
		c.Args = append(c.Args, &op.Queue)
	default:
		c.Keys = append(c.Keys, op.Queue)
	}
	return c
}

func (t *Transport) runOp(ctx context.Context, n *Node, c *Call, piggyback *Call) (script.Reply, error) {
	reply, err := t.RunBatched(ctx, n, c, piggyback)
	if err == nil {
		opStates.Put(c.op)
	} else if c.op.mark && rediserr.IsCrossSlot(err) { // the data has moved behind a proxy
		n.MarkSharded()
		return script.Reply{}, ErrMasterChanged
	}
	return reply, err
}

// withoutGrant returns the form of a release that may run on any server. It returns other
// calls unchanged.
func (t *Transport) withoutGrant(c Call) Call {
	if c.op != nil && !c.Script.Grants {
		c.Script = t.unpinned
		c.Args = append([]any(nil), c.Args...)
		c.Args[epochArg] = unknownEpoch
	}
	return c
}

// unpinnedCopy returns the batch script for releases that must not grant. Its SHA differs
// from that of every pinned copy, so loading it does not hide a change of master.
func unpinnedCopy(batch script.Script) script.Script {
	s := batch.PinnedTo("any server")
	s.Pinned, s.Grants, s.SecondKey = false, false, script.Read
	return s
}
