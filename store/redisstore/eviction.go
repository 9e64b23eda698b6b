package redisstore

import (
	"context"
	"fmt"
	"time"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/rediserr"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/script"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/serverinfo"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/transport"
)

// A server with a volatile- policy gets shadows, which keep an evicted name closed; see lib/shadow.lua.
// With any other policy that evicts, no key is safe, so the store starts nothing there.

// evictionError returns the refusal of a server that can evict any key, or nil.
func (s *Store) evictionError(e serverinfo.Eviction, policy string) error {
	if e != serverinfo.EvictsAny || s.options.AcceptEviction || s.source == rediserr.FromQuorumURL {
		return nil
	}
	accept := "add eviction=accept to the URL"
	if s.source == rediserr.FromClient {
		accept = "set Options.AcceptEviction"
	}
	return fmt.Errorf("%w: maxmemory-policy is %s, so full memory can delete a held lock; set it to noeviction or volatile-lru, "+
		"use another server, or %s to risk two holders", driver.ErrRefused, policy, accept)
}

// policyRecheck is how soon a refused client notices that the policy has been corrected.
const policyRecheck = time.Second

// checkEviction returns an error if n, the node of key, can evict any key.
func (s *Store) checkEviction(ctx context.Context, n *transport.Node, key string) error {
	if s.evictionError(n.Eviction()) == nil {
		return nil
	}
	n.ResetHandshake(time.Now().Add(-policyRecheck))
	if err := s.transport.Prepare(ctx, n, key, transport.NeedHandshake); err != nil {
		return err
	}
	return s.evictionError(n.Eviction())
}

// shadowSlack is for how long the shadow of a hold that has expired can seem to outlast it. Scripts read
// the time later than the server does for its keys.
const shadowSlack = 50 * time.Millisecond

// evictedHold is the Seen of a Busy about an evicted hold.
type evictedHold struct{}

// evictedError decodes an "evicted" reply. The client's calls stay out, and one asks again now and then.
func (s *Store) evictedError(r driver.Request, reply *script.Reply) error {
	b := &driver.Busy{Owner: reply.Text(1), Kind: r.Kind, Left: script.TTL(reply.Int(2)), Erased: true, Recheck: recheckInterval, Seen: evictedHold{}}
	if err := reply.Err(); err != nil {
		return err
	}
	if r.After != nil && r.After.Erased {
		s.queue.Cancel(r.Owner) // No Release follows a recheck.
	}
	return b
}

// unshadowedError decodes an "unshadowed" reply, and ends the hold that the request may have created.
func (s *Store) unshadowedError(ctx context.Context, r driver.Request, reply *script.Reply) error {
	_, _ = s.Release(ctx, driver.Hold{Name: r.Name, Kind: r.Kind, Owner: r.Owner, TTL: r.TTL}) // otherwise it expires
	return fmt.Errorf("%w: the server may evict locks, and refuses the record that prevents a second holder: %s; "+
		"grant the user +zadd, +zrange and +zremrangebyscore, or +info if the server does not evict", driver.ErrRefused, reply.Text(1))
}

// withShadow adds the shadow of a value to a call of the scripts in lua/value, if n needs one.
func (s *Store) withShadow(n *transport.Node, name string, c transport.Call) transport.Call {
	if n.Shadows() {
		c.Keys = append(c.Keys, s.keys.ValueShadow(name))
		c.Args = append(c.Args, n.Clock.Now(), s.transport.ShadowIndex(n, c.Keys[0]))
	}
	return c
}
