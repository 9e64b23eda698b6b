package console

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"strconv"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/console/internal/view"
	"github.com/holdfast-go/holdfast/internal/admin"
	"github.com/holdfast-go/holdfast/internal/jobbatch"
	"github.com/holdfast-go/holdfast/internal/output/listing"
)

// A recordChange opens a latch or changes a job. Its template and its notice have the name of its path.
type recordChange struct {
	verb  string
	kind  string // of the record
	next  string // the page that shows the result
	apply func(ctx context.Context, locks *holdfast.Client, r admin.Record) error

	// unchanged reports whether the state that the visitor saw, which the form repeats, is that of r.
	unchanged func(form url.Values, r admin.Record) bool

	needsPause bool // the change makes no sense for a job that is not paused
}

var (
	openLatch = recordChange{
		verb: "Open", kind: "latch", next: "lock",
		unchanged: func(form url.Values, r admin.Record) bool { return form.Get("count") == strconv.Itoa(r.Count) },
		apply: func(ctx context.Context, locks *holdfast.Client, r admin.Record) error {
			return locks.Latch(r.Name, nil).Clear(ctx)
		},
	}
	resetJob = recordChange{
		verb: "Forget", kind: "once", next: "jobs",
		unchanged: func(form url.Values, r admin.Record) bool {
			return form.Get("token") == strconv.FormatInt(r.LastRun.Token, 10) && samePause(form, r)
		},
		apply: jobbatch.Forget.Do,
	}
	pauseJob  = recordChange{verb: "Pause", kind: "once", next: "lock", unchanged: samePause, apply: jobbatch.Pause.Do}
	resumeJob = recordChange{verb: "Resume", kind: "once", next: "lock", unchanged: samePause, apply: jobbatch.Resume.Do, needsPause: true}
)

func samePause(form url.Values, r admin.Record) bool { return form.Get("paused") == view.PauseID(r) }

// read returns the record from the store, because the snapshot may be behind. Otherwise it replies.
func (c recordChange) read(x *exchange) (r admin.Record, ok bool) {
	if !x.mayChange() {
		return r, false
	}
	m := view.Message{Lock: x.r.Form.Get("name")}
	switch r, m.Err = admin.Of(x.locks).Record(x.r.Context(), m.Lock); {
	case errors.Is(m.Err, holdfast.ErrInvalid):
		x.refuse(http.StatusBadRequest, m.Err)
	case m.Err != nil && !errors.Is(m.Err, holdfast.ErrNotHeld):
		x.explain(http.StatusServiceUnavailable, "Nothing was changed", m)
	case r.Kind != c.kind:
		m.Err = fmt.Errorf("there is no %s to %s under this name; see what it is now", listing.Kind(c.kind), x.path)
		if r.Kind == "" { // Its page would be that of a free lock.
			m.Lock = ""
		}
		x.explain(http.StatusConflict, "Nothing was changed", m)
	case c.needsPause && !r.State.Paused():
		m.Err = errors.New("the job is not paused, so there is nothing to resume")
		x.explain(http.StatusConflict, "Nothing was changed", m)
	}
	return r, m.Err == nil
}

// confirm asks for confirmation.
func (c recordChange) confirm(x *exchange) {
	if r, ok := c.read(x); ok {
		x.sendPage(http.StatusOK, view.Page{Template: x.path, Title: c.verb + " " + r.Name, Snapshot: x.reader.Visit(x.r.Context()), Content: r})
	}
}

func (c recordChange) run(x *exchange) {
	r, ok := c.read(x)
	if !ok {
		return
	}
	m := view.Message{Lock: r.Name}
	if !c.unchanged(x.r.Form, r) {
		m.Err = fmt.Errorf("the %s has changed since you saw it; look at it again", listing.Kind(c.kind))
		x.explain(http.StatusConflict, "Nothing was changed", m)
		return
	}
	ctx, cancel := x.changeContext()
	defer cancel()
	switch m.Err = c.apply(ctx, x.locks, r); {
	case m.Err == nil:
		x.changed(c.next, url.Values{"name": {r.Name}, "done": {x.path}})
	case errors.Is(m.Err, holdfast.ErrRefused), errors.Is(m.Err, holdfast.ErrKind):
		x.explain(http.StatusConflict, "The store refused the change", m)
	default:
		m.Err = fmt.Errorf("%w; look at it again", m.Err)
		x.explain(http.StatusServiceUnavailable, "The "+listing.Kind(c.kind)+" may or may not have changed", m)
	}
}
