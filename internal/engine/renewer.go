package engine

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/clock"
	"github.com/holdfast-go/holdfast/internal/lockerr"
	"github.com/holdfast-go/holdfast/internal/task"
	"github.com/holdfast-go/holdfast/internal/timerq"
)

// renewer renews holds in batches and ends them at their deadlines. One goroutine
// watches the timers. Each batch runs in its own goroutine, so that a slow request
// delays neither another batch nor a deadline.
type renewer struct {
	store      driver.Store
	maxPatient int // see driver.Store.PatientRenewals
	tasks      *taskGroup
	clock      clock.Clock
	timers     *timerq.Queue[*hold]

	mu       sync.Mutex // guards the fields below
	inFlight int        // batches that are not overdue
	patient  int
	backlog  []dueRenewal // due, but not yet sent
}

// maxRenewRequests limits the batches in flight.
const maxRenewRequests = 4

// A renewalPlan says how to send a renewal. Holds with equal plans share a batch.
type renewalPlan struct {
	timeout time.Duration
	limit   time.Duration // of the request, unless it is patient
	patient bool
}

type dueRenewal struct {
	attempt *renewalAttempt
	plan    renewalPlan

	// Until then, it waits for a patient batch, because an ordinary one would probably fail.
	waitsUntil time.Time
}

func newRenewer(s driver.Store, tasks *taskGroup, c clock.Clock) *renewer {
	r := &renewer{store: s, maxPatient: s.PatientRenewals(), tasks: tasks, clock: c}
	r.timers = timerq.New(c, tasks.start, r.onDue)
	return r
}

// onDue handles the holds whose timers fired. Holds that are due soon join the batch.
// From then on they are due together, so many holds need few requests.
func (r *renewer) onDue(due []*hold) {
	now := r.clock.Now()
	var renew []dueRenewal
	var window time.Duration
	for _, h := range due {
		if h.onTimer(now, 0) {
			renew = append(renew, h.planRenewal(now))
			window = max(window, h.timing().batchWindow())
		}
	}
	if window > 0 {
		for _, h := range r.timers.PopUntil(now.Add(window)) {
			if h.onTimer(now, h.timing().batchWindow()) {
				renew = append(renew, h.planRenewal(now))
			}
		}
	}
	r.mu.Lock()
	r.backlog = append(r.backlog, renew...)
	r.mu.Unlock()
	r.dispatch()
}

// dispatch sends the backlog in batches.
func (r *renewer) dispatch() {
	r.mu.Lock()
	defer r.mu.Unlock()
	now := r.clock.Now()
	ready := func(due dueRenewal) bool {
		if now.Before(due.waitsUntil) {
			return r.patient < r.maxPatient
		}
		return r.inFlight < maxRenewRequests
	}
	for {
		first := slices.IndexFunc(r.backlog, ready)
		if first < 0 {
			return
		}
		plan := r.backlog[first].plan
		var batch []*renewalAttempt
		var rest []dueRenewal
		for _, due := range r.backlog {
			if due.plan == plan && ready(due) {
				batch = append(batch, due.attempt)
			} else {
				rest = append(rest, due)
			}
		}
		r.backlog = rest
		plan.patient = plan.patient && r.patient < r.maxPatient
		if !r.tasks.start(func(ctx context.Context) { r.send(ctx, batch, plan) }) {
			continue
		}
		if r.inFlight++; plan.patient {
			r.patient++
		}
	}
}

// leave lowers one of the counts of batches.
func (r *renewer) leave(count *int) {
	r.mu.Lock()
	*count--
	r.mu.Unlock()
	r.dispatch()
}

// send renews one batch and applies each reply as it arrives.
func (r *renewer) send(ctx context.Context, batch []*renewalAttempt, plan renewalPlan) {
	leave := sync.OnceFunc(func() { r.leave(&r.inFlight) })
	defer leave()
	end, suspended := time.Now().Add(plan.limit), r.clock.Suspended()
	var attempts []*renewalAttempt
	var requests []driver.Hold
	for _, a := range batch {
		if request, ok := a.hold.startRenewal(a, plan); ok {
			attempts, requests = append(attempts, a), append(requests, request)
			if plan.patient {
				end = clock.Later(end, r.clock.ToSystem(a.deadline))
			}
		}
	}
	if plan.patient {
		defer r.leave(&r.patient)
	}
	if len(attempts) == 0 {
		return
	}
	ctx, cancel := context.WithDeadline(ctx, end)
	defer cancel()
	replied := make(chan struct{}, 1)
	if plan.patient {
		ctx = lockerr.Patient(ctx)
		r.tasks.start(func(context.Context) {
			supervise(ctx, attempts, plan.timeout, replied, func() {
				leave()
				r.dispatch()
			})
			cancel()
		})
	}
	start := time.Now()
	r.store.Renew(ctx, requests, func(i int, v driver.Validity, err error) {
		task.Signal(replied)
		a := attempts[i]
		if plan.patient {
			err = lockerr.Explain(context.Background(), start, err) // its own deadline comes too late to matter
		} else {
			err = a.hold.engine.explainTimeout(ctx, plan.timeout, err)
		}
		a.hold.onRenewReply(a, v, suspended, err)
	})
}
