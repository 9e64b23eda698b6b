package redisstore

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/redis/go-redis/v9"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/keyspace"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/script"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/task"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/transport"
)

// Try implements driver.Store.
func (s *Store) Try(ctx context.Context, r driver.Request) (driver.Grant, error) {
	return s.acquire(ctx, r, s.sendAcquire)
}

// A sendFunc sends one acquire or proposal to a node.
type sendFunc func(context.Context, *transport.Node, driver.Request) (*script.Reply, error)

// maxRouteAttempts limits how often an acquire follows a failover or a slot move.
const maxRouteAttempts = 5

// acquire sends a request to the server that currently serves the lock.
func (s *Store) acquire(ctx context.Context, r driver.Request, send sendFunc) (driver.Grant, error) {
	sent := time.Now()
	if r.Kind != driver.Mutex || r.Queue {
		return driver.Grant{}, fmt.Errorf("%w: the Redis store supports only non-fair mutexes (requested: %s, fair: %t)", driver.ErrRefused, r.Kind, r.Queue)
	}
	for attempt := 1; ; attempt++ {
		need := transport.NeedHandshake
		if attempt > 2 { // the shared handshake may have reached another shard
			need = transport.NeedOwnHandshake
		}
		n, err := s.transport.Route(ctx, s.keys.Lock(r.Name), need)
		if err != nil {
			return driver.Grant{}, err
		}
		g, err := s.acquireOn(ctx, n, r, sent, send)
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
func (s *Store) acquireOn(ctx context.Context, n *transport.Node, r driver.Request, sent time.Time, send sendFunc) (driver.Grant, error) {
	cursor := s.subscriber.Cursor(s.keys.Channel(r.Name))
	for retried := false; ; retried = true {
		reply, err := send(ctx, n, r)
		if err != nil {
			return driver.Grant{}, err
		}
		status := reply.Text(0)
		n.Clock.UpdateVerified(reply.Int(1))
		switch status {
		case "ok":
			if reply.Importing {
				if err := s.confirmGrant(ctx, r); err != nil {
					return driver.Grant{}, err
				}
			}
			if cursor != nil {
				s.subscriber.Acquired(s.keys.Channel(r.Name))
			}
			return s.recordGrant(n, r, reply, sent)
		case "busy":
			return driver.Grant{}, busyError(reply, cursor)
		case "other":
			return driver.Grant{}, s.notMutexError(r.Name, reply, cursor)
		case "corrupt":
			return driver.Grant{}, s.corruptCounterError(r.Name, reply)
		case "quarantine", "outdated", "corrupt-record":
			return driver.Grant{}, s.proposalError(reply)
		case "late":
			// Nothing was written. The clock estimate may have been wrong and is now
			// corrected, so retry once.
			if retried {
				return driver.Grant{}, lateError(r, reply)
			}
		default:
			return driver.Grant{}, reply.Unexpected()
		}
	}
}

func (s *Store) sendAcquire(ctx context.Context, n *transport.Node, r driver.Request) (*script.Reply, error) {
	acquire, epoch, err := s.transport.AcquireScript(n)
	if err != nil {
		return nil, err
	}
	tokenMode := ""
	if s.options.Tokens == RedissonTokens {
		tokenMode = "plus one"
	}
	// Each argument costs server time, so defaults are omitted. Send all three or none,
	// because the transport may append the counter key after a redirect.
	var optional []any
	if tokenMode != "" || epoch != (transport.Epoch{}) {
		optional = []any{tokenMode, epoch.Min, epoch.Offset}
	}
	return s.runAcquireScript(ctx, n, r, acquire, r.Floor, nil, optional...)
}

// runAcquireScript runs acquire.lua or propose.lua, which share their leading keys and
// arguments.
func (s *Store) runAcquireScript(ctx context.Context, n *transport.Node, r driver.Request, sc script.Script, token int64, extraKeys []string, extraArgs ...any) (*script.Reply, error) {
	now, notAfter := n.Clock.Now(), n.Clock.At(r.NotAfter)
	if r.NotAfter.IsZero() {
		notAfter = 1 << 53
	}
	reply, err := s.transport.RunBatched(ctx, n, transport.Call{
		Script: sc,
		Keys:   append([]string{s.keys.Lock(r.Name), s.keys.Counter(r.Name)}, extraKeys...),
		Args:   append([]any{r.Owner, script.Millis(r.TTL), notAfter, token, s.counterTTL(), now}, extraArgs...),
	}, s.registry.Piggyback(n))
	if err != nil {
		return nil, err
	}
	reply.Split()
	if reply.Resent && reply.Text(0) != "ok" {
		return nil, errResent // the engine retries, and releases any hold that a late copy creates
	}
	return reply, nil
}

// counterTTL returns the TTL of token counters in milliseconds, or 0 for no expiry.
func (s *Store) counterTTL() int64 {
	if s.options.Tokens == RedissonTokens || s.options.TokenTTL < 0 {
		return 0
	}
	return script.Millis(cmp.Or(s.options.TokenTTL, defaultTokenTTL))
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

// recordGrant decodes an "ok" reply and adds the hold to the client registry.
func (s *Store) recordGrant(n *transport.Node, r driver.Request, reply *script.Reply, sent time.Time) (driver.Grant, error) {
	token, ttl := reply.Int(2), script.TTL(reply.Int(3))
	if err := reply.Err(); err != nil {
		return driver.Grant{}, err
	}
	s.registry.Acquired(r, token, sent.Add(ttl))
	return driver.Grant{
		Hold:     driver.Hold{Name: r.Name, Kind: r.Kind, Owner: r.Owner, Token: token, TTL: r.TTL, NotAfter: r.NotAfter},
		First:    token,
		Last:     token,
		Validity: driver.Validity{Sent: sent, TTL: ttl, Early: s.transport.EarlyExpiry(n)},
		Copies:   reply.Resent,
	}, nil
}

// busyError decodes a "busy" reply. Only replies to proposals include the latest token.
func busyError(reply *script.Reply, cursor any) error {
	stored, pttl := reply.Text(2), reply.Int(3)
	if err := reply.Err(); err != nil {
		return err
	}
	v := keyspace.ParseLockValue(stored)
	return &driver.Busy{Owner: v.Owner, Kind: driver.Mutex, Left: script.TTL(pttl), Resting: v.Resting, Token: reply.OptionalInt(4), Seen: cursor}
}

// notMutexError decodes an "other" reply. A Redisson read-write lock counts as a holder.
// Any other content is an ErrKind.
func (s *Store) notMutexError(name string, reply *script.Reply, cursor any) error {
	content, pttl, owner := reply.Text(2), reply.Int(3), reply.Text(4)
	if err := reply.Err(); err != nil {
		return err
	}
	if kind := rwLockKind(content); kind != 0 {
		return &driver.Busy{Owner: owner, Kind: kind, Left: script.TTL(pttl), Token: reply.OptionalInt(5), Seen: cursor}
	}
	return s.wrongKindError(name, content)
}
