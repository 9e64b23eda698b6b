package console

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"strconv"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/console/internal/view"
	"github.com/holdfast-go/holdfast/internal/output/listing"
)

// A recordChange opens a latch or resets a job. Its template and its notice have the name of its path.
type recordChange struct {
	verb  string
	kind  string // of the record
	apply func(ctx context.Context, locks *holdfast.Client, name string) error

	// The form repeats the state that the visitor saw in the parameter param.
	param string
	state func(holdfast.Record) int64
}

var (
	openLatch = recordChange{
		verb: "Open", kind: "latch", param: "count",
		state: func(r holdfast.Record) int64 { return int64(r.Count) },
		apply: func(ctx context.Context, locks *holdfast.Client, name string) error {
			return locks.Latch(name, nil).Clear(ctx)
		},
	}
	resetJob = recordChange{
		verb: "Reset", kind: "once", param: "token",
		state: func(r holdfast.Record) int64 { return r.LastRun.Token },
		apply: func(ctx context.Context, locks *holdfast.Client, name string) error {
			return locks.Once(name, holdfast.MinPeriod, nil).Reset(ctx)
		},
	}
)

// read returns the record from the store, because the snapshot may be behind. Otherwise it replies.
func (c recordChange) read(x *exchange) (r holdfast.Record, ok bool) {
	if !x.mayChange() {
		return r, false
	}
	m := view.Message{Lock: x.r.Form.Get("name")}
	switch r, m.Err = x.locks.Record(x.r.Context(), m.Lock); {
	case errors.Is(m.Err, holdfast.ErrInvalid):
		x.refuse(http.StatusBadRequest, m.Err)
	case m.Err != nil && !errors.Is(m.Err, holdfast.ErrNotHeld):
		x.explain(http.StatusServiceUnavailable, "Nothing was changed", m)
	case r.Kind != c.kind:
		m.Err = fmt.Errorf("there is no %s to %s under this name; see what it is now", listing.Kind(c.kind), x.path)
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
	if x.r.Form.Get(c.param) != strconv.FormatInt(c.state(r), 10) {
		m.Err = fmt.Errorf("the %s has changed since you saw it; look at it again", listing.Kind(c.kind))
		x.explain(http.StatusConflict, "Nothing was changed", m)
		return
	}
	ctx, cancel := x.changeContext()
	defer cancel()
	switch m.Err = c.apply(ctx, x.locks, r.Name); {
	case m.Err == nil:
		x.changed(r.Name, x.path)
	case errors.Is(m.Err, holdfast.ErrRefused), errors.Is(m.Err, holdfast.ErrKind):
		x.explain(http.StatusConflict, "The store refused the change", m)
	default:
		m.Err = fmt.Errorf("%w; look at it again", m.Err)
		x.explain(http.StatusServiceUnavailable, "The "+listing.Kind(c.kind)+" may or may not have changed", m)
	}
}
