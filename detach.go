package holdfast

import (
	"cmp"
	"context"
	"encoding/base64"
	"encoding/binary"
	"fmt"
	"hash/crc32"
	"strings"
	"time"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/adoption"
	"github.com/holdfast-go/holdfast/internal/engine"
	"github.com/holdfast-go/holdfast/internal/lockerr"
	"github.com/holdfast-go/holdfast/internal/usertext"
)

// Detach ends the lease but keeps the lock, and returns a handle with which any process can
// adopt, renew or release it. The lock then lasts for at least one TTL. Nothing renews it, and
// it outlives this client and process.
//
// Only the lease of a [Mutex] can be detached, and not if it has AtLeast or shares its lock
// through Reentrant. That, and a store that cannot detach locks, is reported as [ErrInvalid],
// and the lease continues. After any other error the lock is released. The context may be the
// lease's own.
func (l *Lease) Detach(ctx context.Context) (Handle, error) {
	if !l.acquired() {
		return "", wrap("detach", "", errNeverAcquired)
	}
	if err := l.client.checkTransfers(); err != nil {
		return "", wrap("detach", l.Name(), err)
	}
	if l.inseparable {
		return "", wrap("detach", l.Name(), lockerr.Invalid("a lease of a Multi, an Election or a Once cannot be detached; use a mutex"))
	}
	hold, err := l.handle.Detach(ctx, l.client.handlePatience())
	if err != nil {
		return "", wrapContext(ctx, "detach", l.Name(), err)
	}
	l.cleanup.Stop()
	return newHandle(hold, l.handle.Token()), nil
}

// AdoptOptions configures [Client.Adopt]. A nil *AdoptOptions selects the defaults. The fields have
// the same meaning as in [MutexOptions].
type AdoptOptions struct {
	// TTL is how long the store keeps the lock after each renewal. The default is the TTL of
	// the lease that was detached. A shorter one applies once the remaining time has passed.
	TTL time.Duration

	// NoRenew disables renewal.
	NoRenew bool

	// MaxHold ends the lease this long after the adoption.
	MaxHold time.Duration

	// Margin is the time to stop if renewals fail.
	Margin time.Duration
}

// Adopt takes over a detached lock and returns a lease with its token. The handle then no longer
// works, so of several callers only one succeeds. The others get [ErrLost], as does a caller
// whose lock has expired or was released.
//
// If the store fails, Adopt retries for 30 seconds, or for a longer Options.TTL. If it then fails,
// or if ctx ends during the request, the lock is either still detached or released. Another call
// tells which.
func (c *Client) Adopt(ctx context.Context, h Handle, o *AdoptOptions) (*Lease, error) {
	o = cmp.Or(o, new(AdoptOptions))
	start := time.Now()
	d, cfg, err := c.openHandle(ctx, h, MutexOptions{TTL: o.TTL, NoRenew: o.NoRenew, MaxHold: o.MaxHold, Margin: o.Margin})
	var handle *engine.Handle
	if err == nil {
		handle, err = c.engine.Adopt(ctx, d.hold, d.token, cfg, c.handlePatience())
	}
	if err != nil {
		return nil, wrapContext(ctx, "adopt", d.hold.Name, err)
	}
	l := c.newLease(ctx, handle)
	adoption.Set(&l.adoptionMark)
	if c.observed() {
		c.emit(ctx, Event{Kind: Requested, Name: l.Name(), LockKind: l.Kind()})
		c.emit(ctx, Event{Kind: Acquired, Name: l.Name(), LockKind: l.Kind(), Owner: handle.Record().Owner, Token: l.Token(), Waited: time.Since(start)})
	}
	return l, nil
}

// Renew makes a detached lock last at least ttl from now, and returns the time until which it is
// certainly held. A ttl of zero means that of the lease that was detached. The handle stays
// valid. Renew returns [ErrLost] if the handle no longer holds the lock, and [ErrRevoked] if an
// operator has revoked it. It retries as [Client.Adopt] does.
func (c *Client) Renew(ctx context.Context, h Handle, ttl time.Duration) (until time.Time, err error) {
	d, cfg, err := c.openHandle(ctx, h, MutexOptions{TTL: ttl})
	if err == nil {
		d.hold.TTL = cfg.TTL
		until, err = c.engine.RenewDetached(ctx, d.hold, cfg, c.handlePatience())
	}
	return until, wrapContext(ctx, "renew", d.hold.Name, err)
}

// Release releases a detached lock. It returns [ErrLost] if the handle no longer holds the lock,
// and then changes nothing. It retries as [Client.Adopt] does, and returns [ErrUnknown] if a
// reply was lost and the repeated request finds nothing to release: another client may have
// adopted or released the lock first.
func (c *Client) Release(ctx context.Context, h Handle) error {
	d, _, err := c.openHandle(ctx, h, MutexOptions{})
	if err == nil {
		err = c.engine.ReleaseDetached(ctx, d.hold, c.handlePatience())
	}
	return wrapContext(ctx, "release", d.hold.Name, err)
}

// handlePatience returns how long a request for a detached lock is retried. The client's TTL is
// chosen to outlast a failover. The handle's own covers the work, and would hang the caller.
func (c *Client) handlePatience() time.Duration { return max(c.TTL(), defaultTTL) }

// openHandle validates a call with a handle. The TTL defaults to the handle's.
func (c *Client) openHandle(ctx context.Context, h Handle, o MutexOptions) (d detached, cfg engine.HoldConfig, err error) {
	if d, err = h.parse(); err != nil {
		return d, cfg, err
	}
	if err := c.checkName(d.hold.Name); err != nil {
		return d, cfg, err
	}
	o.TTL, o.NoHandoff = cmp.Or(o.TTL, d.hold.TTL), true
	cfg, err = o.holdConfig(c.profile, &c.opts)
	return d, cfg, cmp.Or(c.checkTransfers(), err, c.checkActive(ctx))
}

func (c *Client) checkTransfers() error {
	if !c.engine.CanTransfer() {
		return lockerr.Invalid("the %s store cannot detach locks; keep one process running, or use another store", c.profile.Name)
	}
	return nil
}

// A Handle stands for a lock that was detached with [Lease.Detach]. It is one word of ASCII,
// so it can be passed in an argument, a file or an environment variable. Anyone who has it and
// can reach the store can release the lock, so keep it out of logs; see [Handle.LogValue]. It
// does not name the store.
type Handle string

// Name returns the lock's name, or "" if h is malformed.
func (h Handle) Name() string {
	d, _ := h.parse()
	return d.hold.Name
}

// Token returns the lock's token without Options.Epoch, or 0 if h is malformed. To fence with
// it, pass h and [Client.Epoch] to fence.WithEpoch.
func (h Handle) Token() int64 {
	d, _ := h.parse()
	return d.token
}

// detached is the content of a handle.
type detached struct {
	hold  driver.Hold
	token int64 // the lease's token; the hold's is the last of its block
}

// A handle is handlePrefix and then, in URL-safe base64, the fields of handleFormat, the lock's
// name and a CRC-32. The checksum tells a damaged handle from a stale one.
const (
	handlePrefix   = "hf1_"
	handleFormat   = "%d %d %d %s\n" // the lease's token, the hold's token, the TTL in nanoseconds, the owner ID
	maxHandleBytes = 2 * driver.MaxNameBytes
)

var errBadHandle = lockerr.Invalid("the handle is malformed or incomplete; pass exactly what Detach or `holdfast acquire` returned")

func newHandle(h driver.Hold, token int64) Handle {
	b := append(fmt.Appendf(nil, handleFormat, token, h.Token, int64(h.TTL), h.Owner), h.Name...)
	b = binary.BigEndian.AppendUint32(b, crc32.ChecksumIEEE(b))
	return Handle(handlePrefix + base64.RawURLEncoding.EncodeToString(b))
}

func (h Handle) parse() (detached, error) {
	text, ok := strings.CutPrefix(usertext.Value(string(h)), handlePrefix)
	if !ok || len(text) > maxHandleBytes {
		return detached{}, errBadHandle
	}
	b, err := base64.RawURLEncoding.DecodeString(text)
	end := len(b) - crc32.Size
	if err != nil || end < 0 || crc32.ChecksumIEEE(b[:end]) != binary.BigEndian.Uint32(b[end:]) {
		return detached{}, errBadHandle
	}
	fields, name, _ := strings.Cut(string(b[:end]), "\n")
	d := detached{hold: driver.Hold{Name: name, Kind: driver.Mutex}}
	var ttl int64
	_, err = fmt.Sscanf(fields+"\n", handleFormat, &d.token, &d.hold.Token, &ttl, &d.hold.Owner)
	if err != nil || ttl <= 0 || d.token < 1 || d.token > d.hold.Token || driver.CheckName(name) != nil {
		return detached{}, errBadHandle
	}
	d.hold.TTL = time.Duration(ttl)
	return d, nil
}
