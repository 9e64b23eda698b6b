package console

import (
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"net/url"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/console/internal/view"
	"github.com/holdfast-go/holdfast/internal/jobrequest"
)

// jobToRun returns the name of the job that the visitor may run. Otherwise it replies.
func (x *exchange) jobToRun() (name string, ok bool) {
	switch name = x.r.Form.Get("name"); {
	case !x.opts.AllowRun:
		err := errors.New("this console may not run jobs; start it with --allow-run or Options.AllowRun")
		x.explain(http.StatusForbidden, "The job was not run", view.Message{Err: err, Lock: name})
	case name == "":
		x.refuse(http.StatusBadRequest, errors.New("no job is named; add ?name=NAME"))
	default:
		ok = true
	}
	return name, ok
}

// runPage asks for confirmation.
func (x *exchange) runPage() {
	name, ok := x.jobToRun()
	if !ok {
		return
	}
	if err := jobrequest.Check(x.r.Context(), x.locks, name); err != nil {
		x.explainNoRun(name, err)
		return
	}
	x.sendPage(http.StatusOK, view.Page{Template: "run", Title: "Run " + name, Snapshot: x.reader.Visit(x.r.Context()), Content: name})
}

// runJob asks the replicas for a run, and leads to the job's page, which shows the progress.
func (x *exchange) runJob() {
	name, ok := x.jobToRun()
	if !ok {
		return
	}
	ctx, cancel := x.changeContext()
	defer cancel()
	request, joined, err := jobrequest.Ask(ctx, x.locks, name, x.requester())
	if err != nil {
		x.explainNoRun(name, err)
		return
	}
	x.reader.AwaitClaim(request)
	x.changed("lock", url.Values{"name": {name}}, slog.String("request", request.ID), slog.Bool("joined", joined))
}

// requester describes the visitor for the record. Only the log has what a proxy says about it.
func (x *exchange) requester() string {
	host, _, err := net.SplitHostPort(x.r.RemoteAddr)
	if err != nil {
		return "console"
	}
	return "console, from " + host
}

func (x *exchange) explainNoRun(name string, err error) {
	m := view.Message{Err: err, Lock: name}
	switch {
	case errors.Is(err, jobrequest.ErrUnknown):
		m.Err = fmt.Errorf("%w; the job's page will show whether it runs", err)
		x.explain(http.StatusServiceUnavailable, "The job may or may not run", m)
	case errors.Is(err, holdfast.ErrInvalid):
		x.refuse(http.StatusBadRequest, err)
	case errors.Is(err, jobrequest.ErrNoCronJob), errors.Is(err, jobrequest.ErrNoReplica), errors.Is(err, holdfast.ErrRefused):
		x.explain(http.StatusConflict, "The job cannot be run", m)
	default:
		x.explain(http.StatusServiceUnavailable, "The job was not run", m)
	}
}
