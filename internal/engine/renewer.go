package engine

import (
	"context"
	"sync"
	"time"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/clock"
	"github.com/holdfast-go/holdfast/internal/timerq"
)

// renewer renews holds in batches and ends them at their deadlines. One goroutine
// watches the timers. Each batch runs in its own goroutine, so that a slow request
// delays neither another batch nor a deadline.
type renewer struct {
	store   driver.Store
	timeout time.Duration
	tasks   *taskGroup
	clock   clock.Clock
	timers  *timerq.Queue[*hold]

	mu       sync.Mutex // guards the fields below
	inFlight int
	backlog  []*hold // due, but not yet sent
}

// maxRenewRequests limits the batches in flight.
const maxRenewRequests = 4

func newRenewer(s driver.Store, timeout time.Duration, tasks *taskGroup, c clock.Clock) *renewer {
	r := &renewer{store: s, timeout: timeout, tasks: tasks, clock: c}
	r.timers = timerq.New(c, tasks.start, r.onDue)
	return r
}

// onDue handles the holds whose timers fired. Holds that are due soon join the batch.
// From then on they are due together, so many holds need few requests.
func (r *renewer) onDue(due []*hold) {
	now := r.clock.Now()
	var renew []*hold
	var window time.Duration
	for _, h := range due {
		if h.onTimer(now, 0) {
			renew = append(renew, h)
			window = max(window, h.timing().batchWindow())
		}
	}
	if window > 0 {
		for _, h := range r.timers.PopUntil(now.Add(window)) {
			if h.onTimer(now, h.timing().batchWindow()) {
				renew = append(renew, h)
			}
		}
	}
	r.mu.Lock()
	r.backlog = append(r.backlog, renew...)
	r.mu.Unlock()
	r.dispatch()
}

// dispatch sends the backlog in batches of holds that have the same request timeout.
func (r *renewer) dispatch() {
	r.mu.Lock()
	defer r.mu.Unlock()
	for len(r.backlog) > 0 && r.inFlight < maxRenewRequests {
		timeout := r.backlog[0].cfg.requestTimeout(r.timeout)
		var batch, rest []*hold
		for _, h := range r.backlog {
			if h.cfg.requestTimeout(r.timeout) == timeout {
				batch = append(batch, h)
			} else {
				rest = append(rest, h)
			}
		}
		r.backlog = rest
		if r.tasks.start(func(ctx context.Context) { r.send(ctx, batch, timeout) }) {
			r.inFlight++
		}
	}
}

// send renews one batch and applies each reply as it arrives.
func (r *renewer) send(ctx context.Context, batch []*hold, timeout time.Duration) {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	suspended := r.clock.Suspended()
	var live []*hold
	var requests []driver.Hold
	for _, h := range batch {
		if request, ok := h.renewRequest(); ok {
			live, requests = append(live, h), append(requests, request)
		}
	}
	r.store.Renew(ctx, requests, func(i int, v driver.Validity, err error) {
		live[i].onRenewReply(v, suspended, live[i].engine.explainTimeout(ctx, timeout, err))
	})
	r.mu.Lock()
	r.inFlight--
	r.mu.Unlock()
	r.dispatch()
}
