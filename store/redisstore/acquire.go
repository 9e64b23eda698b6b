package redisstore

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strconv"
	"time"

	"github.com/redis/go-redis/v9"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/task"
	"github.com/holdfast-go/holdfast/store/internal/storeutil"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/keyspace"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/script"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/transport"
)

// Try implements driver.Store.
func (s *Store) Try(ctx context.Context, r driver.Request) (driver.Grant, error) {
	if s.witness != nil {
		return s.tryWitnessed(ctx, r)
	}
	return s.try(ctx, r)
}

func (s *Store) try(ctx context.Context, r driver.Request) (driver.Grant, error) {
	if r.Handoff {
		if g, ok := s.notifiedGrant(ctx, r); ok {
			return g, nil
		}
	}
	var life *transport.Life // nil unless a request may have been granted
	var node *transport.Node
	g, err := s.acquire(ctx, r, func(ctx context.Context, n *transport.Node, keys keyspace.LockKeys, r driver.Request) (reply script.Reply, err error) {
		if life != nil {
			life = nil
			s.listeners.endGrant()
		}
		if err = s.checkEviction(ctx, n, keys.Lock); err != nil {
			return reply, err
		}
		if life, err = s.transport.Life(ctx, n); err != nil {
			return reply, err
		}
		node = n
		s.listeners.beginGrant()
		return s.sendAcquire(ctx, n, keys, r, life)
	})
	if err == nil {
		s.keep(node, life, r, g)
	}
	if life != nil {
		s.listeners.endGrant()
	}
	return g, err
}

// A sendFunc sends one acquire or proposal to a node.
type sendFunc func(context.Context, *transport.Node, keyspace.LockKeys, driver.Request) (script.Reply, error)

// maxRouteAttempts limits how often an acquire follows a failover or a slot move.
const maxRouteAttempts = 5

// acquire sends a request to the server that currently serves the lock.
func (s *Store) acquire(ctx context.Context, r driver.Request, send sendFunc) (driver.Grant, error) {
	sent := time.Now()
	if err := storeutil.CheckKind(&s.profile, r); err != nil {
		return driver.Grant{}, err
	}
	keys := s.keys.All(r.Name)
	for attempt := 1; ; attempt++ {
		need := transport.NeedHandshake
		if attempt > 2 { // the shared handshake may have reached another shard
			need = transport.NeedOwnHandshake
		}
		n, err := s.transport.Route(ctx, keys.Lock, need)
		if err != nil {
			return driver.Grant{}, err
		}
		g, err := s.acquireOn(ctx, n, keys, r, sent, send)
		if err == nil {
			return g, nil
		}
		moved := redis.HasErrorPrefix(err, "MOVED ")
		if attempt == maxRouteAttempts || !moved && !errors.Is(err, transport.ErrMasterChanged) {
			return g, err
		}
		n.ResetHandshake(sent)
		if moved { // give go-redis time to reload the slot map
			_ = s.tasks.Sleep(ctx, task.Jitter(10*time.Millisecond))
		}
	}
}

// acquireOn sends a request to n and decodes the reply.
func (s *Store) acquireOn(ctx context.Context, n *transport.Node, keys keyspace.LockKeys, r driver.Request, sent time.Time, send sendFunc) (driver.Grant, error) {
	cursor := s.subscriber.Cursor(keys.Channel)
	for retried := false; ; retried = true {
		reply, err := send(ctx, n, keys, r)
		if err != nil {
			return driver.Grant{}, err
		}
		if reply.Time != 0 {
			n.Clock.UpdateVerified(reply.Time)
		}
		status, ttl := "ok", script.TTL(script.Millis(r.TTL))
		token, granted := reply.Field(0).(int64)
		if !granted {
			if status = reply.Text(0); status == "ok" {
				token, ttl = reply.Int(1), script.TTL(reply.Int(2))
			}
		}
		if reply.Resent && status != "ok" {
			return driver.Grant{}, errResent // the engine retries, and releases any hold that a late copy creates
		}
		if err := reply.Err(); err != nil {
			return driver.Grant{}, err
		}
		switch status {
		case "ok":
			if reply.Importing {
				if err := s.confirmGrant(ctx, r); err != nil {
					return driver.Grant{}, err
				}
			}
			if cursor != nil && !r.Queue {
				s.subscriber.Acquired(keys.Channel)
			}
			g := s.grant(n, r, token, sent, ttl)
			g.Copies = reply.Resent
			return g, nil
		case "unshadowed":
			return driver.Grant{}, s.unshadowedError(ctx, r, &reply)
		case "evicted":
			if left := script.TTL(reply.Int(2)); left <= shadowSlack && !retried && s.tasks.Sleep(ctx, left) == nil {
				continue
			}
		case "late":
			// Nothing was written. The clock estimate may have been wrong and is now
			// corrected, so retry once.
			if !retried {
				continue
			}
		}
		return driver.Grant{}, s.refusal(n, r, sent, &reply, cursor)
	}
}

// refusal returns the error for a reply that is not a grant.
func (s *Store) refusal(n *transport.Node, r driver.Request, sent time.Time, reply *script.Reply, cursor any) error {
	switch reply.Text(0) {
	case "busy":
		return s.queued(n, r, sent, busyError(reply, cursor), false, reply.From(4))
	case "other":
		_, redisson := contentKind(reply.Text(1))
		return s.queued(n, r, sent, s.otherContentError(r, reply, cursor), redisson, reply.From(5))
	case "erased":
		return s.erased(r)
	case "evicted":
		return s.evictedError(r, reply)
	case "limit":
		return &driver.LimitError{InUse: int(reply.Int(1)), Wanted: r.Capacity}
	case "denied":
		return fmt.Errorf("%w: Redisson holds the lock for reading, and joining its readers needs the keys %q; allow them in the user's ACL", driver.ErrRefused, reply.Text(1))
	case "corrupt":
		return s.corruptCounterError(r.Name, reply)
	case "quarantine":
		return storeutil.Temporary("%w", driver.ErrQuarantine)
	case "outdated":
		last := reply.Int(1)
		return cmp.Or[error](reply.Err(), &driver.Outdated{Last: last})
	case "corrupt-record":
		return s.corruptRecordError(reply.Text(1))
	case "late":
		return lateError(r.NotAfter, reply.Time)
	}
	return reply.Unexpected()
}

// sendAcquire sends an acquire that may be granted in the given life of n.
func (s *Store) sendAcquire(ctx context.Context, n *transport.Node, keys keyspace.LockKeys, r driver.Request, life *transport.Life) (script.Reply, error) {
	// A waiter must look for a loss of data at once, because its evidence gets old.
	paused := life.Paused()
	if paused && r.After == nil {
		return script.Reply{}, s.pauseError(r, life)
	}
	op := s.acquireOp(n, keys, r, life)
	r.Advance = r.Advance && !n.Shadows() // see notifiedGrant
	op.Ticket = s.queue.Prepare(r, keys.Channel)
	if r.After != nil {
		s.checkForLoss(&op, r)
	}
	reply, err := s.transport.Acquire(ctx, n, &op, s.registry.Piggyback(n, r.Name, r.TTL))
	switch {
	case err != nil || reply.Resent || reply.Field(0) != "life":
		return reply, err
	case paused:
		return reply, s.pauseError(r, life)
	}
	n.LifeEnded(life)
	return reply, transport.ErrMasterChanged
}

// acquireOp returns the operation for r, without a ticket.
func (s *Store) acquireOp(n *transport.Node, keys keyspace.LockKeys, r driver.Request, life *transport.Life) transport.Op {
	op := transport.Op{LockKeys: keys, Owner: r.Owner, Publish: string(s.publishMode()), Life: life}
	op.Code, op.Millis, op.NotAfter, op.Floor = strconv.Itoa(s.blockSize(r)), script.Millis(r.TTL), notAfter(n, r.NotAfter), r.Floor
	if op.Shared = r.Kind != driver.Mutex; op.Shared {
		op.Code = acquireCode(r)
	}
	return op
}

// blockSize returns the number of tokens to request for r.
func (s *Store) blockSize(r driver.Request) int {
	if s.options.Tokens == RedissonTokens || r.Kind != driver.Mutex {
		return 1
	}
	return min(max(r.Block, 1), driver.MaxBlock)
}

// notAfter returns a request's deadline on the clock of n.
func notAfter(n *transport.Node, deadline time.Time) int64 {
	if deadline.IsZero() {
		return 1 << 53
	}
	return n.Clock.At(deadline)
}

// confirmGrant checks a grant that followed an ASK redirect. A node that imports a slot
// accepts a redirect from an earlier move too, while the slot's owner may have the lock
// for another holder. A renewal goes to the slot's owner first, and so detects that.
func (s *Store) confirmGrant(ctx context.Context, r driver.Request) (err error) {
	hold := driver.Hold{Name: r.Name, Kind: r.Kind, Owner: r.Owner, TTL: r.TTL}
	s.Renew(ctx, []driver.Hold{hold}, func(_ int, _ driver.Validity, cause error) {
		if cause != nil {
			err = fmt.Errorf("%w: could not confirm a grant in a moving slot: %v", driver.ErrUnknown, cause)
		}
	})
	return err
}

// grant adds a hold to the client registry and returns it. token is the last of its block.
func (s *Store) grant(n *transport.Node, r driver.Request, token int64, sent time.Time, ttl time.Duration) driver.Grant {
	proof := s.registry.Acquired(r, token, sent.Add(ttl), s.queue.Acquired(r.Owner))
	proof.SetShadowed(n.Shadows())
	return driver.Grant{
		Hold:     driver.Hold{Name: r.Name, Kind: r.Kind, Owner: r.Owner, Token: token, TTL: r.TTL, NotAfter: r.NotAfter, Proof: proof},
		First:    s.firstToken(r, token),
		Last:     token,
		Validity: driver.Validity{Sent: sent, TTL: ttl, Early: s.transport.EarlyExpiry(n)},
	}
}

// firstToken returns the start of the block that ends with last.
func (s *Store) firstToken(r driver.Request, last int64) int64 {
	if last%2 != 0 { // an odd token stands alone; see mint in grant.lua
		return last
	}
	return last - int64(s.blockSize(r)) + 1
}

// busyError decodes a "busy" reply. Replies to proposals and waiters include the latest token.
func busyError(reply *script.Reply, cursor any) error {
	stored, pttl := reply.Text(1), reply.Int(2)
	if err := reply.Err(); err != nil {
		return err
	}
	v := keyspace.ParseLockValue(stored)
	return &driver.Busy{Owner: v.Owner, Kind: driver.Mutex, Left: script.TTL(pttl), Resting: v.Resting, Token: reply.OptionalInt(3), Seen: cursor}
}

// otherContentError decodes an "other" reply. A lock that r can wait for counts as a holder.
// Any other content is an ErrKind.
func (s *Store) otherContentError(r driver.Request, reply *script.Reply, cursor any) error {
	content, pttl, owner := reply.Text(1), reply.Int(2), reply.Text(3)
	if err := reply.Err(); err != nil {
		return err
	}
	switch kind, _ := contentKind(content); {
	case kind == 0 && r.Kind == driver.Permit:
		return s.notSemaphoreError(r.Name, content)
	case kind == 0:
		return s.wrongKindError(r.Name, content)
	case (kind == driver.Permit) != (r.Kind == driver.Permit):
		return &driver.KindError{InUse: kind, Wanted: r.Kind}
	default:
		return &driver.Busy{Owner: owner, Kind: kind, Left: script.TTL(pttl), Token: reply.OptionalInt(4), Seen: cursor}
	}
}
