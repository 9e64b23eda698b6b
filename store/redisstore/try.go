package redisstore

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"time"

	"github.com/redis/go-redis/v9"

	"github.com/holdfast-go/holdfast/driver"
)

// Try implements driver.Store.
func (s *Store) Try(ctx context.Context, r driver.Request) (driver.Grant, error) {
	return s.attempt(ctx, r, s.acquire)
}

// asking is a request to a server for a name.
type asking func(context.Context, *node, driver.Request) (*reply, error)

// attempt asks for a name where it is now.
func (s *Store) attempt(ctx context.Context, r driver.Request, ask asking) (driver.Grant, error) {
	sent := time.Now()
	if r.Kind != driver.Mutex || r.Queue {
		return driver.Grant{}, fmt.Errorf("%w: the redis store has no fair locks and no locks of kind %s", driver.ErrRefused, r.Kind)
	}
	for tries := 1; ; tries++ {
		n, err := s.contact(ctx, s.lock(r.Name))
		if err != nil {
			return driver.Grant{}, err
		}
		g, err := s.tryAt(ctx, n, r, sent, ask)
		moved := redis.HasErrorPrefix(err, "MOVED ")
		if tries == mostMoves || !moved && !errors.Is(err, errStranger) {
			return g, err
		}
		n.reign.Store(nil)
		if moved { // until go-redis has heard where to
			_, _ = s.sleep(ctx, nil, jitter(10*time.Millisecond))
		}
	}
}

// mostMoves is how often an acquire follows a lock from server to server.
const mostMoves = 5

// tryAt asks a server, and once more if the first request came too late by a clock
// that was not known well.
func (s *Store) tryAt(ctx context.Context, n *node, r driver.Request, sent time.Time, ask asking) (driver.Grant, error) {
	seen := s.hub.seen(s.channel(r.Name))
	for again := false; ; again = true {
		rep, err := ask(ctx, n, r)
		if err != nil {
			return driver.Grant{}, err
		}
		outcome := rep.text(0)
		n.clock.prove(rep.int(1))
		switch outcome {
		case "ok":
			if rep.ahead {
				if err := s.confirmGrant(ctx, r); err != nil {
					return driver.Grant{}, err
				}
			}
			return s.granted(n, r, rep, sent)
		case "busy":
			return driver.Grant{}, s.busy(r, rep, seen)
		case "other":
			return driver.Grant{}, s.other(r, rep, seen)
		case "corrupt":
			return driver.Grant{}, s.corrupt(r.Name, rep)
		case "quarantine", "outdated", "amnesia":
			return driver.Grant{}, s.unheard(rep)
		case "late":
			// The clock has just been learned, and nothing ran.
			if again {
				return driver.Grant{}, s.tooLate(r, rep)
			}
		default:
			rep.odd = true
			return driver.Grant{}, rep.err()
		}
	}
}

// unsent is the error of what came before a request: that was never sent.
func unsent(err error) error {
	if err == nil || is(err, driver.ErrRefused, driver.ErrClosed, driver.ErrUnavailable) {
		return err
	}
	return fmt.Errorf("%w: %w", driver.ErrUnavailable, &hidden{err})
}

func (s *Store) acquire(ctx context.Context, n *node, r driver.Request) (*reply, error) {
	reign := n.reign.Load()
	switch {
	case reign == nil: // somebody else has just met a stranger
		return nil, errStranger
	case reign.err != nil:
		return nil, s.failure(reign.err)
	}
	rule := ""
	if s.options.Tokens == RedissonTokens {
		rule = "plus one"
	}
	var more []any // each argument costs the server more than most of what it does with it
	if rule != "" || reign.least != 0 || reign.more != 0 {
		more = []any{rule, reign.least, reign.more} // all or none: the counter may follow (see alone)
	}
	return s.take(ctx, n, r, reign.acquire, r.Floor, nil, more...)
}

// take runs a script that takes a lock. It may want keys and arguments beside those
// that all have.
func (s *Store) take(ctx context.Context, n *node, r driver.Request, sc script, token int64, keys []string, args ...any) (*reply, error) {
	now, _ := n.clock.estimate(time.Now())
	notAfter, _ := n.clock.estimate(r.NotAfter)
	if r.NotAfter.IsZero() {
		notAfter = 1 << 53
	}
	rep, err := s.runShared(ctx, n, call{
		script: sc,
		keys:   append([]string{s.lock(r.Name), s.counter(r.Name)}, keys...),
		args:   append([]any{r.Owner, millis(r.TTL), notAfter, token, s.counterTTL(), now}, args...),
	}, s.presence.due(n))
	if err == nil {
		rep.unfold()
	}
	if err == nil && rep.resent && rep.text(0) != "ok" {
		err = errResent // the core asks again, and in the end releases what a copy may take
	}
	return rep, err
}

// counterTTL is the TTL of token counters in ms, or 0 for none.
func (s *Store) counterTTL() int64 {
	if s.options.Tokens == RedissonTokens || s.options.TokenTTL < 0 {
		return 0
	}
	return millis(s.options.TokenTTL)
}

func (s *Store) granted(n *node, r driver.Request, rep *reply, sent time.Time) (driver.Grant, error) {
	token, ttl := rep.int(2), life(rep.int(3))
	if err := rep.err(); err != nil {
		return driver.Grant{}, err
	}
	s.presence.hold(r, token, sent.Add(ttl))
	return driver.Grant{
		Hold:     driver.Hold{Name: r.Name, Kind: r.Kind, Owner: r.Owner, Token: token, TTL: r.TTL, NotAfter: r.NotAfter},
		First:    token,
		Last:     token,
		Validity: driver.Validity{Sent: sent, TTL: ttl, Early: s.early(n)},
		Copies:   rep.resent,
	}, nil
}

func (s *Store) busy(r driver.Request, rep *reply, seen any) error {
	stored, pttl := rep.text(2), rep.int(3)
	if err := rep.err(); err != nil {
		return err
	}
	g := gripOf(stored)
	return &driver.Busy{Owner: g.owner, Kind: driver.Mutex, Left: life(pttl), Resting: g.resting, Token: latest(rep, 4), Seen: seen}
}

// other is the answer about what is no mutex: Redisson's read-write lock keeps
// us out as a holder does, all else is an error.
func (s *Store) other(r driver.Request, rep *reply, seen any) error {
	what, pttl, owner := rep.text(2), rep.int(3), rep.text(4)
	if err := rep.err(); err != nil {
		return err
	}
	if kind := kindOf(what); kind != 0 {
		return &driver.Busy{Owner: owner, Kind: kind, Left: life(pttl), Token: latest(rep, 5), Seen: seen}
	}
	return s.errKind(r.Name, what)
}

// kindOf is how Redisson's read-write lock is held, or 0.
func kindOf(mode string) driver.Kind {
	switch mode {
	case "read":
		return driver.Read
	case "write":
		return driver.Write
	}
	return 0
}

func (s *Store) corrupt(name string, rep *reply) error {
	value := rep.text(2)
	if err := rep.err(); err != nil {
		return err
	}
	return fmt.Errorf("%w: the token counter %q holds %s, want a whole number with room for more below 2^53: delete that key, tokens then go on from the server's clock",
		driver.ErrCorrupt, s.counter(name), strconv.Quote(value))
}

func (s *Store) tooLate(r driver.Request, rep *reply) error {
	server := time.UnixMicro(rep.int(1))
	if err := rep.err(); err != nil {
		return err
	}
	return fmt.Errorf("%w: the server's clock, which reads %s, is past the time at which the request had to run, %s by this machine's: it was %v under way, or a clock was set",
		driver.ErrUnavailable, server.UTC().Format(timeForm), r.NotAfter.UTC().Format(timeForm), time.Until(r.NotAfter).Abs().Round(time.Millisecond))
}

const timeForm = "15:04:05.000"
