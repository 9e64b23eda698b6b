//go:build soak && unix

package chaos

import (
	"context"
	"errors"
	"net/http"
	"slices"
	"time"

	"github.com/holdfast-go/holdfast"
)

// campaign updates the counters as the leader, resigns and campaigns again.
func (w worker) campaign(e *holdfast.Election) {
	for round := 0; ; round++ {
		g := w.announce(w.newCall(e.Name(), "e", round))
		lease, err := e.Campaign(context.Background(), g.ID)
		if errors.Is(err, holdfast.ErrLost) { // the store has lost the grant and elected another
			w.reportFailure(g, err)
		} else {
			exitOn(err)
			w.hold(lease, g.granted(lease), false)
		}
		time.Sleep(thinkTime)
	}
}

// observe reports each leader that the client learns of.
func (w worker) observe(e *holdfast.Election) {
	for leader, err := range e.Observe(context.Background()) {
		exitOn(err)
		if leader != (holdfast.Leader{}) {
			w.send(http.DefaultClient, "/observation", observation{w.ID, leader.Token, leader.Value}, nil)
		}
	}
}

// awaitObservers stalls the next leader until every client has observed it.
func (r *run) awaitObservers() {
	r.t.Helper()
	since := now()
	g, resume := r.resource.stall(r.t, func(g grant) bool { return g.Lock == leaderLock && g.Requested > since })
	defer resume()
	r.await("every client observes the leader", func() bool {
		seen := r.resource.sighted()
		return !slices.ContainsFunc(r.clients, func(c *client) bool { return !slices.Contains(seen, observation{c.id, g.Token, g.ID}) })
	})
}

// stallLeader stalls a leader in the holder's client.
func (r *run) stallLeader() {
	r.leader, r.resumeLeader = r.resource.stall(r.t, func(g grant) bool { return g.Lock == leaderLock && g.Client == r.holder.id })
}

// finishLeader lets the stalled leader write once it has been deposed, which it reports, or once
// it has renewed its lease after the fault.
func (r *run) finishLeader() (deposed bool) {
	r.t.Helper()
	defer r.resumeLeader()
	r.await("the leader renews or is deposed", func() bool {
		deposed = r.wrote(leaderLock, r.began)
		return deposed || r.renewed(r.leader)
	})
	return deposed
}
