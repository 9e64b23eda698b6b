package agent

import (
	"context"
	"crypto/rand"
	"net/http"
	"strconv"
	"sync"
	"time"
)

// forgetPollerAfter is the silence after which a poller is dropped. Its waits have ended by then.
const forgetPollerAfter = 3 * abandonAfter

// A poller keeps the waits of one caller alive with a single open request, and tells that caller
// which of its requests are worth repeating.
type poller struct {
	series string // distinguishes its cursors from those of an earlier poller or agent

	mu       sync.Mutex // guards the fields below; acquired after Agent.mu and call.mu
	reports  int        // the number of replies that have taken IDs from ready
	ready    []string
	changed  chan struct{} // closed and replaced when ready gets its first ID
	polls    int           // the open requests
	lastSeen time.Time
}

type pollRequest struct {
	Caller string `json:"caller"`
	Cursor string `json:"cursor"`
}

func (r pollRequest) check() *problem { return checkID("caller", r.Caller) }

type pollReply struct {
	Cursor string   `json:"cursor"`
	Ready  []string `json:"ready"`
	All    bool     `json:"all"`
}

func (a *Agent) poll(r *http.Request) (int, any, *problem) {
	var body pollRequest
	if p := readBody(r, &body); p != nil {
		return 0, nil, p
	}
	poller, p := a.pollerOf(body.Caller)
	if p != nil {
		return 0, nil, p
	}
	return http.StatusOK, poller.poll(r.Context(), body.Cursor), nil
}

// pollerOf returns the poller of a caller, and creates it if necessary.
func (a *Agent) pollerOf(caller string) (*poller, *problem) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if p := a.pollers[caller]; p != nil {
		return p, nil
	}
	if len(a.pollers) >= maxLive {
		return nil, errFull
	}
	p := &poller{series: rand.Text(), changed: make(chan struct{}), lastSeen: time.Now()}
	a.pollers[caller] = p
	time.AfterFunc(forgetPollerAfter, func() { a.forgetIfSilent(caller, p) })
	return p, nil
}

func (a *Agent) forgetIfSilent(caller string, p *poller) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if left := forgetPollerAfter - time.Since(p.seen()); left > 0 {
		time.AfterFunc(left, func() { a.forgetIfSilent(caller, p) })
	} else {
		delete(a.pollers, caller)
	}
}

// seen returns the last time at which the caller had an open poll.
func (p *poller) seen() time.Time {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.polls > 0 {
		return time.Now()
	}
	return p.lastSeen
}

func (p *poller) add(id string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.ready = append(p.ready, id); len(p.ready) == 1 {
		close(p.changed)
		p.changed = make(chan struct{})
	}
}

// poll waits for IDs and hands them out once. A caller with another cursor has missed a reply, so
// it must repeat all its requests.
func (p *poller) poll(ctx context.Context, cursor string) pollReply {
	p.mu.Lock()
	defer p.mu.Unlock()
	if changed := p.changed; cursor == p.cursorLocked() && len(p.ready) == 0 {
		p.polls++
		p.mu.Unlock()
		await(ctx, changed, pollLimit)
		p.mu.Lock()
		p.polls--
	}
	p.lastSeen = time.Now()
	reply := pollReply{Ready: []string{}, All: cursor != p.cursorLocked()}
	if !reply.All && len(p.ready) > 0 {
		reply.Ready, p.ready = p.ready, nil
		p.reports++
	}
	reply.Cursor = p.cursorLocked()
	return reply
}

func (p *poller) cursorLocked() string { return p.series + "." + strconv.Itoa(p.reports) }
