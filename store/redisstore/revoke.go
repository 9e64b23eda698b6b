package redisstore

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"time"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/task"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/keyspace"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/registry"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/transport"
)

// Break implements driver.Store. A hold without a TTL, which another library may
// create, requires now to be true, because it would never expire after being revoked.
func (s *Store) Break(ctx context.Context, name, owner string, token int64, now bool) error {
	id, mode, wantToken, channel, removal := keyspace.ClientID(owner), "", "", "", ""
	if now {
		mode = "now"
	}
	if id != "" { // holds of other libraries have no token
		wantToken, channel, removal = strconv.FormatInt(token, 10), s.keys.Client(id), s.keys.Removal(name, owner)
	}
	// The handshake determines the publish mode.
	n, err := s.transport.Route(ctx, s.keys.Lock(name), transport.NeedHandshake)
	if err != nil {
		return err
	}
	args := []any{owner, wantToken, mode, s.keys.Channel(name), channel, name, string(s.publishMode()), removal, n.ShadowSetting()}
	reply, err := s.transport.Run(ctx, transport.Call{Script: s.scripts.Revoke, Keys: []string{s.keys.Lock(name), s.keys.Counter(name)}, Args: args})
	if err == nil && reply.Text(0) == "other" {
		if kind, _ := contentKind(reply.Text(1)); kind != 0 {
			args = append([]any{n.Clock.Now()}, args...)
			reply, err = s.transport.Run(ctx, transport.Call{Script: s.sharedScripts(kind).Revoke, Keys: []string{s.keys.Lock(name), s.keys.Stem(name)}, Args: args})
		}
	}
	if err != nil {
		return err
	}
	switch reply.Text(0) {
	case "ok":
		return nil
	case "gone":
		return driver.ErrGone
	case "forever":
		return fmt.Errorf("%w: the key has no TTL, so a revoked lock would never expire; free it immediately instead", driver.ErrRefused)
	case "other":
		return s.wrongKindError(name, reply.Text(1))
	default:
		return reply.Unexpected()
	}
}

// verifyRevocation handles a revocation message. Any client can publish one, so the
// stored lock must confirm it.
func (s *Store) verifyRevocation(name string) {
	s.verifyHolds(driver.Revoked, func(held string) bool { return held == name }, 0)
}

// verifyAllHolds detects revocations that were published while the client was not
// subscribed. It includes holds that are not listed yet, because listing them later
// causes no further check.
func (s *Store) verifyAllHolds() { s.verifyHolds(driver.Lost, anyName, 0) }

func anyName(string) bool { return true }

// revocationGrace is how long a missing hold is left to a revocation message, which arrives on
// another connection and gives the better cause.
const revocationGrace = 200 * time.Millisecond

// verifyHolds renews the result of Registry.Holds in the background. It emits Revoked for a
// revoked hold and ifGone for a missing one.
func (s *Store) verifyHolds(ifGone driver.EventKind, match func(name string) bool, maxTTL time.Duration) {
	s.tasks.Go(func() {
		ctx, cancel := context.WithTimeout(s.tasks.Context(), task.Timeout)
		defer cancel()
		holds := s.registry.Holds(match, maxTTL)
		s.Renew(ctx, holds, func(i int, _ driver.Validity, err error) {
			e := driver.Event{Kind: driver.Revoked, Name: holds[i].Name, Owner: holds[i].Owner}
			switch {
			case errors.Is(err, driver.ErrRevoked):
				s.emit(e)
			case !errors.Is(err, driver.ErrGone):
			case ifGone == driver.Revoked: // The operator has removed it.
				registry.HoldOf(holds[i]).AddDoubt()
				s.keeper.Retire(holds[i].Owner)
				s.emit(e)
			default:
				s.emitLost(holds[i])
			}
		})
	})
}

// emitLost reports a missing hold after revocationGrace.
func (s *Store) emitLost(h driver.Hold) {
	s.tasks.Go(func() {
		if s.tasks.Sleep(s.tasks.Context(), revocationGrace) == nil {
			s.emit(driver.Event{Kind: driver.Lost, Name: h.Name, Owner: h.Owner})
		}
	})
}
