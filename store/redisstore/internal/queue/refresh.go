package queue

import (
	"context"
	"fmt"
	"time"

	"github.com/holdfast-go/holdfast/internal/task"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/keyspace"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/script"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/transport"
)

const (
	// refreshInterval is the time between two batches of refreshes.
	refreshInterval = time.Second

	// abandonAge is the age at which a ticket that nobody watches is forgotten.
	abandonAge = 30 * time.Second
)

// A refresh is one request for a ticket. It also finds a grant or a release whose message
// was lost, and waiters before it that have failed.
type refresh struct {
	ticket  *ticket
	request uint64
	life    time.Duration
	text    string
}

// A place is the reply to a refresh; see refresh.lua. It is zero after an error.
type place struct {
	position   int
	holdLeft   time.Duration // until the lock has room; negative if it has room or no TTL
	ticketLeft time.Duration // until the first ticket expires
	token      int64
	holder     string
}

// schedule makes refreshDue run within refreshInterval. The caller must hold c.mu.
func (c *Client) schedule() {
	if !c.scheduled {
		c.scheduled = true
		time.AfterFunc(refreshInterval, func() { c.config.Tasks.Go(c.refreshDue) })
	}
}

// collect returns the refreshes of all tickets that have not just had a request. It also
// forgets abandoned tickets.
func (c *Client) collect() (due []refresh) {
	c.mu.Lock()
	defer c.mu.Unlock()
	now := time.Now()
	for _, t := range c.tickets {
		switch age := now.Sub(t.sent); {
		case t.watch == nil && age > abandonAge:
			c.remove(t)
		case t.pending, !t.queued:
		case now.Before(t.keptUntil):
			due = append(due, c.beginRefresh(t, now))
		case t.watch == nil, t.called, age < refreshInterval/4:
		case t.flags.state == polling:
			t.call()
		default:
			due = append(due, c.beginRefresh(t, now))
		}
	}
	if c.scheduled = false; len(c.tickets) > 0 {
		c.schedule()
	}
	return due
}

// beginRefresh returns the next refresh of t. The caller must hold c.mu.
func (c *Client) beginRefresh(t *ticket, now time.Time) refresh {
	c.number(t, now)
	t.pending = true
	advance := ""
	if t.advances { // A refresh confirms nothing, because the ticket may not be the first.
		advance = "+"
	}
	text := c.text(t.kindFlag, t.flags, t.request, advance, t.since)
	return refresh{t, t.request, t.life, fmt.Sprintf("%d %d %s %s", t.block, t.floor, t.owner, text)}
}

// refreshDue refreshes tickets. It contacts cluster nodes concurrently, so an unresponsive
// node does not delay the tickets on other nodes.
func (c *Client) refreshDue() {
	due := c.collect()
	locks := make([]string, len(due))
	for i, r := range due {
		locks[i] = c.config.Keys.Lock(r.ticket.name)
	}
	ctx, cancel := context.WithTimeout(c.config.Tasks.Context(), task.Timeout)
	defer cancel()
	byNode, err := c.config.Transport.Partition(ctx, locks)
	if err != nil {
		for _, r := range due {
			c.refreshed(r, place{})
		}
	}
	for n, groups := range byNode {
		c.config.Tasks.Go(func() {
			for _, pipeline := range transport.Pipelines(groups) {
				c.refreshOn(n, due, pipeline)
			}
		})
	}
}

// refreshOn sends groups of indexes into due in one round trip.
func (c *Client) refreshOn(n *transport.Node, due []refresh, groups [][]int) {
	ctx, cancel := context.WithTimeout(c.config.Tasks.Context(), task.Timeout)
	defer cancel()
	calls := make([]transport.Call, len(groups))
	for g, indexes := range groups {
		call := transport.Call{Script: script.Refresh, Args: []any{n.Clock.Now(), c.config.StringLayout}}
		for _, i := range indexes {
			r, t := due[i], due[i].ticket
			call.Keys = append(call.Keys, c.config.Keys.Lock(t.name), c.config.Keys.Queue(t.name))
			call.Args = append(call.Args, t.owner, script.Millis(r.life), r.text, c.config.Keys.Counter(t.name))
		}
		calls[g] = call
	}
	for g, result := range c.config.Transport.RunPipeline(ctx, n, calls) {
		reply := script.NewReply(result.Value) // after an error, all fields are 0
		for j, i := range groups[g] {
			c.refreshed(due[i], place{
				position:   int(reply.Int(5 * j)),
				holdLeft:   time.Duration(reply.Int(5*j+1)) * time.Millisecond,
				ticketLeft: time.Duration(reply.Int(5*j+2)) * time.Millisecond,
				token:      reply.Int(5*j + 3),
				holder:     keyspace.ParseLockValue(reply.Text(5*j + 4)).Owner,
			})
		}
	}
}

// refreshed records the result of r. Unless the ticket still waits behind a holder, its
// owner is woken, and its Try finds out what has happened.
func (c *Client) refreshed(r refresh, p place) {
	c.mu.Lock()
	defer c.mu.Unlock()
	t := r.ticket
	t.pending = false
	// A lower token is from lost data, which the next acquire must notice.
	if t.request == r.request && p.position > 0 && p.token >= t.seen.Token {
		t.seen = newLastSeen(p.token, p.holder, t.sent.Add(p.holdLeft))
	}
	switch {
	case t.request != r.request:
	case p.position == 0 || p.holdLeft < 0:
		t.call()
	case p.position < t.resting: // To stay out after a loss of data, the owner must know of a new holder.
		t.call()
	case t.watch != nil:
		t.answered, t.answeredRequest, t.longest = t.sent, t.request, max(t.longest, p.holdLeft)
		t.watch.setExpiry(t.delayAt(p))
	}
}
