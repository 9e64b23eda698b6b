package agent

import (
	"bytes"
	"context"
	"encoding/json"
	"net/http"
	"time"

	"github.com/holdfast-go/holdfast/internal/record"
	"github.com/holdfast-go/holdfast/internal/task"
)

const (
	maxBatchBytes = 4 << 20
	maxWithin     = 100
)

// A batch carries the requests for many leases, so that a caller needs only a few connections.
type batch struct {
	Caller   string      `json:"caller"`
	Program  string      `json:"program"`
	PID      int         `json:"pid"`
	Linger   bool        `json:"linger"`
	Requests []operation `json:"requests"`

	origin origin
}

// An operation stands for a single request for one lease.
type operation struct {
	Op     string          `json:"op"`
	ID     string          `json:"id"`
	Body   json.RawMessage `json:"body"`
	Within []string        `json:"within"`
}

type batchReply struct {
	Replies []result `json:"replies"`
}

// A result is the reply to an operation.
type result struct {
	ID     string `json:"id"`
	Status int    `json:"status"`
	Body   any    `json:"body,omitempty"`
}

func (b *batch) check() *problem {
	b.Program = record.Cut(b.Program, record.MaxProgram)
	for _, o := range b.Requests {
		switch o.Op {
		case "acquire", "adopt", "release", "detach": // These may be postponed.
			return checkID("caller", b.Caller)
		}
	}
	return nil
}

// An ignored value takes no memory, whatever its JSON text is.
type ignored struct{}

func (*ignored) UnmarshalJSON([]byte) error { return nil }

// A length is the number of items in a JSON array.
type length int

func (n *length) UnmarshalJSON(text []byte) error {
	var items []ignored
	_ = json.Unmarshal(text, &items) // Another type has no items.
	*n = max(*n, length(len(items))) // An object can have a field twice.
	return nil
}

// read counts the requests before it decodes them, because each takes much more memory than its text.
func (b *batch) read(r *http.Request) *problem {
	text, p := readText(r, maxBatchBytes)
	if p != nil {
		return p
	}
	if bytes.Count(text, []byte(",")) >= maxLive {
		var counted struct{ Requests length }
		_ = json.NewDecoder(bytes.NewReader(text)).Decode(&counted) // decode reports the error.
		if counted.Requests > maxLive {
			return invalid("the batch has %d requests; send at most %d", counted.Requests, maxLive)
		}
	}
	return decode(text, b)
}

func (a *Agent) batch(r *http.Request) (int, any, *problem) {
	var b batch
	if p := b.read(r); p != nil {
		return 0, nil, p
	}
	b.origin = a.originOf(r, b.Program, process{b.Caller, b.PID})
	var patience time.Duration
	if b.Linger && len(b.Requests) == 1 { // Otherwise a wait would delay the other replies.
		patience = freshLimit
	}
	replies := make([]result, len(b.Requests))
	for i, o := range b.Requests {
		replies[i] = resultOf(a.perform(r.Context(), &b, o, patience))
		replies[i].ID = o.ID
	}
	return http.StatusOK, batchReply{replies}, nil
}

func resultOf(status int, body any, p *problem) result {
	if p != nil {
		return result{Status: p.status, Body: p}
	}
	return result{Status: status, Body: body}
}

// read decodes and checks the operation's body.
func (o operation) read(body requestBody) *problem {
	if p := checkID("ID", o.ID); p != nil {
		return p
	}
	if len(o.Body) > maxBodyBytes {
		return errTooLarge
	}
	if len(o.Within) > maxWithin {
		return invalid("within has %d IDs; give at most %d", len(o.Within), maxWithin)
	}
	if string(o.Body) == "null" {
		return body.check()
	}
	return decode(o.Body, body)
}

func (a *Agent) perform(ctx context.Context, b *batch, o operation, patience time.Duration) (int, any, *problem) {
	switch o.Op {
	case "acquire":
		s := defaultSpec
		if p := o.read(&s); p != nil {
			return 0, nil, p
		}
		return a.joinAndAnswer(ctx, b, o, s, patience)
	case "adopt":
		var body adoption
		if p := o.read(&body); p != nil {
			return 0, nil, p
		}
		return a.joinAndAnswer(ctx, b, o, body.spec(), patience)
	case "renew", "stall", "detach":
		if p := o.read(&noFields{}); p != nil {
			return 0, nil, p
		}
		return a.performWithoutBody(ctx, b.Caller, o, patience)
	case "release":
		var outcome report
		if p := o.read(&outcome); p != nil {
			return 0, nil, p
		}
		c, p := a.findToRelease(o.ID, outcome)
		if c == nil {
			return released(asGone(p))
		}
		c.end(errReleased, outcome)
		return a.confirmOrPostpone(ctx, b.Caller, c, patience)
	}
	return 0, nil, invalid("unknown op %.40q; use acquire, renew, stall, release, detach or adopt", o.Op)
}

func (a *Agent) performWithoutBody(ctx context.Context, caller string, o operation, patience time.Duration) (int, any, *problem) {
	c, p := a.find(o.ID, false)
	switch {
	case c == nil && o.Op == "detach":
		return detached(p)
	case c == nil:
		return 0, nil, asGone(p)
	case o.Op == "renew":
		g, p := c.promise(false)
		return http.StatusOK, g, p
	case o.Op == "stall":
		return http.StatusNoContent, nil, c.stall()
	}
	if p := c.detach(ctx, patience); p != nil {
		return detached(p)
	}
	return a.postpone(caller, c, c.retired)
}

func (a *Agent) joinAndAnswer(ctx context.Context, b *batch, o operation, s spec, patience time.Duration) (int, any, *problem) {
	from := b.origin
	from.within = o.Within
	c, p := a.join(o.ID, s, from)
	if p != nil {
		return 0, nil, p
	}
	return a.grantOrPostpone(ctx, b.Caller, c, c.beginPoll(), patience)
}

func (a *Agent) grantOrPostpone(ctx context.Context, caller string, c *call, asked time.Time, patience time.Duration) (int, any, *problem) {
	if g, p := c.finishPoll(ctx, asked, patience); g != nil || p != nil {
		return http.StatusOK, g, p
	}
	return a.postpone(caller, c, c.decided)
}

func (a *Agent) confirmOrPostpone(ctx context.Context, caller string, c *call, patience time.Duration) (int, any, *problem) {
	if p := c.awaitResult(ctx, patience); p != nil {
		return released(p)
	}
	if caller == "" { // A single request has waited as long as it may.
		return 0, nil, errUnconfirmed
	}
	return a.postpone(caller, c, c.retired)
}

// postpone answers an operation whose call will be reported to the caller once done is closed.
// A single request has no caller, and is just repeated.
func (a *Agent) postpone(caller string, c *call, done <-chan struct{}) (int, any, *problem) {
	if caller == "" {
		return http.StatusAccepted, c.waitReply(), nil
	}
	poller, p := a.pollerOf(caller)
	if p != nil {
		return 0, nil, p
	}
	c.mu.Lock()
	c.poller = poller
	c.mu.Unlock()
	if task.IsClosed(done) { // The call has not seen the poller.
		c.notify()
	}
	return http.StatusAccepted, c.waitReply(), nil
}
