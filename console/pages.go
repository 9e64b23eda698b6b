package console

import (
	"cmp"
	"context"
	"encoding/hex"
	"errors"
	"net/http"
	"strings"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/console/internal/snapshot"
	"github.com/holdfast-go/holdfast/console/internal/view"
)

// sendLive sends a page that shows s and updates itself.
func (x *exchange) sendLive(s *snapshot.Snapshot, p view.Page) {
	p.Snapshot, p.Refresh = s, x.opts.Refresh
	if s.ReadAt.IsZero() {
		x.sendPage(http.StatusServiceUnavailable, p)
		return
	}
	x.sendPage(http.StatusOK, p)
}

func (x *exchange) listPage() {
	q, queryErr := snapshot.ParseQuery(x.r.Form, snapshot.ByProblem)
	page, pageErr := x.number("page")
	if err := cmp.Or(queryErr, pageErr); err != nil {
		x.refuse(http.StatusBadRequest, err)
		return
	}
	s := x.reader.Visit(x.r.Context())
	found, err := x.reader.Search(x.r.Context(), s, q)
	list := view.NewList(q, snapshot.Fold(found), err, page)
	list.MayMissLocks = x.locks.Store() == "redis" || x.locks.Store() == "quorum"
	x.sendLive(s, view.Page{Template: "list", Title: "Locks", Content: list})
}

func (x *exchange) jobsPage() {
	q, queryErr := snapshot.ParseJobQuery(x.r.Form)
	page, pageErr := x.number("page")
	if err := cmp.Or(queryErr, pageErr); err != nil {
		x.refuse(http.StatusBadRequest, err)
		return
	}
	s := x.reader.Visit(x.r.Context())
	content := view.NewJobs(s, q, page, x.opts.AllowRevoke)
	if x.opts.AllowRevoke {
		content.Notice = view.NewJobsNotice(s, q, x.r.Form)
	}
	x.sendLive(s, view.Page{Template: "jobs", Title: "Jobs", Content: content})
}

var errNoName = errors.New("no lock is named; add ?name=NAME")

// detail returns the lock that the request names. If there can be none, it replies and returns nil.
func (x *exchange) detail(s *snapshot.Snapshot) *snapshot.Detail {
	name := x.r.Form.Get("name")
	if name == "" {
		x.refuse(http.StatusBadRequest, errNoName)
		return nil
	}
	d := x.reader.Detail(x.r.Context(), s, name)
	switch {
	case s.Err == nil && errors.Is(d.Err, holdfast.ErrInvalid):
		x.refuse(http.StatusBadRequest, d.Err)
	case s.Err == nil && errors.Is(d.Err, holdfast.ErrKind):
		x.explain(http.StatusConflict, "That name is not a lock", view.Message{Err: d.Err})
	default:
		return d
	}
	return nil
}

func (x *exchange) lockPage() {
	s := x.reader.Visit(x.r.Context())
	d := x.detail(s)
	if d == nil {
		return
	}
	change := view.Change{Done: x.r.Form.Get("done"), Revoked: x.r.Form.Get("hold")}
	content := view.Lock{Detail: d, Change: change, AllowRevoke: x.opts.AllowRevoke, AllowRun: x.opts.AllowRun}
	if x.opts.AllowRun && d.Job.InCron() {
		content.Request = x.reader.Request(x.r.Context(), s, d.Job)
	}
	x.sendLive(s, view.Page{Template: "lock", Title: d.Name, Content: content, AboutJobs: d.Job != nil})
}

func (x *exchange) clientPage() {
	id := strings.TrimSpace(x.r.Form.Get("id"))
	page, err := x.number("page")
	if _, hexErr := hex.DecodeString(id); hexErr != nil || len(id) != 8 {
		err = errors.New("id is not a client ID; use its 8 characters, as a lock's page shows them")
	}
	if err != nil {
		x.refuse(http.StatusBadRequest, err)
		return
	}
	s := x.reader.Visit(x.r.Context())
	x.sendLive(s, view.Page{Template: "client", Title: "Client " + id, Content: view.NewClient(s.Client(strings.ToLower(id)), page, x.opts.AllowRevoke)})
}

func (x *exchange) deadlocksPage() {
	x.sendLive(x.reader.Visit(x.r.Context()), view.Page{Template: "deadlocks", Title: "Deadlocks", Content: view.Deadlocks{AllowRevoke: x.opts.AllowRevoke}})
}

// doctorWait is below the time after which the page's script blames the console for a slow store.
const doctorWait = 10 * time.Second

func (x *exchange) doctorPage() {
	ctx, cancel := context.WithTimeout(x.r.Context(), doctorWait)
	defer cancel()
	check, status := x.reader.Diagnose(ctx), http.StatusOK
	if check.Err != nil {
		status = http.StatusServiceUnavailable
	}
	x.sendPage(status, view.Page{Template: "doctor", Title: "Doctor", Content: check, Snapshot: x.reader.Visit(x.r.Context()), Refresh: x.opts.Refresh})
}
