package queue

import (
	"context"
	"fmt"
	"time"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/script"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/task"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/transport"
)

// A refresh is one request for a ticket. It also finds a grant or a release whose message
// was lost.
type refresh struct {
	ticket  *ticket
	request uint64
	life    time.Duration
	text    string
}

func (t *ticket) refreshAt() time.Time { return t.sent.Add(t.life / 3) }

// schedule makes refreshDue run no later than at. The caller must hold c.mu.
func (c *Client) schedule(at time.Time) {
	if !c.refreshAt.IsZero() && !at.Before(c.refreshAt) {
		return
	}
	c.refreshAt = at
	if c.timer == nil {
		c.timer = time.AfterFunc(time.Until(at), func() { c.config.Tasks.Go(c.refreshDue) })
	} else {
		c.timer.Reset(time.Until(at))
	}
}

// collect returns the refreshes that are at least half due, so that tickets of different
// ages come to share a request. It also forgets abandoned tickets.
func (c *Client) collect() (due []refresh) {
	c.mu.Lock()
	defer c.mu.Unlock()
	now := time.Now()
	c.refreshAt = time.Time{}
	checked := make(map[string]bool) // the locks for which a ticket was called
	for _, t := range c.tickets {
		next := now.Add(t.life / 3)
		switch age := now.Sub(t.sent); {
		case age < t.life/6:
			next = t.refreshAt()
		case t.watch == nil && age > maxLife:
			c.remove(t)
			continue
		case t.watch == nil, t.called, !t.queued:
		case t.flags.state == polling:
			t.call()
		case (t.kind == driver.Read || t.kind == driver.Permit) && !checked[t.name]:
			// A refresh would not find that a waiter before it has died. An acquire does, and
			// then calls the others that can proceed.
			checked[t.name] = true
			t.call()
		default:
			c.number(t, now)
			due = append(due, refresh{t, t.request, t.life, fmt.Sprintf("%d %d %s %s", t.block, t.floor, t.owner, c.text(t.kindFlag, t.flags, t.request))})
		}
		c.schedule(next)
	}
	return due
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
			c.refreshed(r, 0, 0)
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
		call := transport.Call{Script: script.Refresh, Args: []any{n.Clock.Now()}}
		for _, i := range indexes {
			r, t := due[i], due[i].ticket
			call.Keys = append(call.Keys, c.config.Keys.Lock(t.name), c.config.Keys.Queue(t.name))
			call.Args = append(call.Args, t.owner, script.Millis(r.life), r.text)
		}
		calls[g] = call
	}
	for g, result := range c.config.Transport.RunPipeline(ctx, n, calls) {
		reply := script.NewReply(result.Value) // after an error, all fields are 0
		for j, i := range groups[g] {
			c.refreshed(due[i], int(reply.Int(2*j)), reply.Int(2*j+1))
		}
	}
}

// refreshed records the result of r. Unless the ticket still waits behind a holder, its
// owner is woken, and its Try finds out what has happened.
func (c *Client) refreshed(r refresh, position int, pttl int64) {
	c.mu.Lock()
	defer c.mu.Unlock()
	switch t := r.ticket; {
	case t.request != r.request:
	case position == 0 || pttl < 0:
		t.call()
	case position == 1 && t.kind == driver.Permit: // pttl is that of the last hold, not the first
		t.call()
	case t.watch != nil:
		t.watch.setExpiry(expiryDelay(script.TTL(pttl), position))
	}
}
