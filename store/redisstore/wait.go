package redisstore

import (
	"context"
	"fmt"
	"strings"
	"time"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/clock"
	"github.com/holdfast-go/holdfast/internal/lazyregexp"
	"github.com/holdfast-go/holdfast/store/internal/storeutil"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/queue"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/script"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/transport"
)

// Wait implements driver.Store. It returns when it is the turn of the owner's ticket, when
// a release is published, when the hold expires, or when it is time to poll.
func (s *Store) Wait(ctx context.Context, r driver.Request, b *driver.Busy) error {
	return s.queue.Wait(ctx, r, b)
}

// Watch implements driver.Watcher.
func (s *Store) Watch(r driver.Request, b *driver.Busy, wake func()) (stop func()) {
	return s.queue.Watch(r, b, wake)
}

// notifiedGrant returns the grant that a release has made to the ticket of r, if any.
func (s *Store) notifiedGrant(ctx context.Context, r driver.Request) (driver.Grant, bool) {
	notified, ok := s.queue.Notified(r)
	if !ok || s.tasks.Stopped() || !s.transport.SteadySince(notified.Sent) {
		return driver.Grant{}, false
	}
	n, err := s.transport.Route(ctx, s.keys.Lock(r.Name), transport.NeedAddress)
	if err != nil {
		return driver.Grant{}, false
	}
	// While this process was paused, an operator may have removed the hold.
	if age := time.Duration(n.Clock.Now()-notified.ServerTime) * time.Microsecond; age > r.TTL/10 {
		return driver.Grant{}, false
	}
	// The grant may be from an earlier life, or from a client that ignores the pause. And only an
	// acquire checks and writes a shadow.
	life := n.KnownLife()
	if life == nil || notified.Sent.Before(clock.Later(life.Found, life.PauseEnd)) || n.Shadows() {
		return driver.Grant{}, false
	}
	g := s.grant(n, r, notified.Token, notified.Sent, script.TTL(script.Millis(r.TTL)))
	s.keep(n, life, r, g)
	return g, true
}

// queued completes err, if it is a Busy, with the fields that the queue has added to the reply.
func (s *Store) queued(n *transport.Node, r driver.Request, sent time.Time, err error, redisson bool, fields script.Reply) error {
	b, ok := err.(*driver.Busy)
	if ok {
		b.Owner, b.Reserved = strings.CutPrefix(b.Owner, "ticket:") // see ticketResult in queue.lua
	}
	if !ok || !r.Queue {
		return err
	}
	if b.Position = int(fields.OptionalInt(0)); b.Position == 0 && r.Fair {
		return s.noTicketError(r.Name, fields.Text(1))
	}
	o := queue.Obstacle{Redisson: redisson}
	if fields.Len() > 2 {
		o.Ticket = script.TTL(max(fields.Int(2), 1))
	}
	s.queue.Busy(r, b, o, sent, &n.Clock)
	return b
}

// temporaryReason matches a script's errors in a moving slot or on a server that refuses
// writes for now.
var temporaryReason = lazyregexp.New(`TRYAGAIN|non local key|migrat|OOM|NOREPLICAS|MISCONF`)

func (s *Store) noTicketError(name, reason string) error {
	if temporaryReason().MatchString(reason) {
		return storeutil.Temporary("cannot join the queue: %s", reason)
	}
	return fmt.Errorf("%w: cannot join the queue: %s; a fair lock, read-write lock or semaphore needs ZADD, ZRANGE and ZREMRANGEBYSCORE on %q", driver.ErrRefused, reason, s.keys.Queue(name))
}
