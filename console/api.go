package console

import (
	"cmp"
	"net/http"

	"github.com/holdfast-go/holdfast/console/internal/api"
	"github.com/holdfast-go/holdfast/console/internal/snapshot"
	"github.com/holdfast-go/holdfast/internal/output/lockjson"
)

func (x *exchange) listJSON() {
	q, queryErr := snapshot.ParseQuery(x.r.Form, "name")
	offset, offsetErr := x.number("offset")
	limit, limitErr := x.number("limit")
	if err := cmp.Or(queryErr, offsetErr, limitErr); err != nil {
		x.refuse(http.StatusBadRequest, err)
		return
	}
	s := x.reader.Visit(x.r.Context())
	if s.ReadAt.IsZero() {
		x.refuse(http.StatusServiceUnavailable, s.Err)
		return
	}
	found, err := x.reader.Search(x.r.Context(), s, q)
	x.w.Header().Set("Content-Type", jsonType)
	_ = api.WriteLocks(x.w, s, window(found, offset, limit), len(found), err) // the client notices that the JSON is incomplete
}

func (x *exchange) jobsJSON() {
	q, queryErr := snapshot.ParseJobQuery(x.r.Form)
	offset, offsetErr := x.number("offset")
	limit, limitErr := x.number("limit")
	if err := cmp.Or(queryErr, offsetErr, limitErr); err != nil {
		x.refuse(http.StatusBadRequest, err)
		return
	}
	s := x.reader.Visit(x.r.Context())
	if s.ReadAt.IsZero() || s.RecordsErr != nil { // an empty list would say that there are no jobs
		x.refuse(http.StatusServiceUnavailable, cmp.Or(s.Err, s.RecordsErr))
		return
	}
	found := s.SearchJobs(q)
	x.w.Header().Set("Content-Type", jsonType)
	_ = api.WriteJobs(x.w, s, window(found, offset, limit), len(found)) // the client notices that the JSON is incomplete
}

// window returns up to limit items from offset on. A limit of 0 means all.
func window[T any](all []T, offset, limit int) []T {
	rest := all[min(offset, len(all)):]
	if limit > 0 {
		return rest[:min(limit, len(rest))]
	}
	return rest
}

func (x *exchange) lockJSON() {
	switch d := x.detail(x.reader.Visit(x.r.Context())); {
	case d == nil:
	case d.Err != nil && d.Kind() == "": // an empty reply would say that the lock is free
		x.refuse(http.StatusServiceUnavailable, d.Err)
	default:
		x.sendJSON(http.StatusOK, api.NewLock(d))
	}
}

func (x *exchange) doctorJSON() {
	check := x.reader.Diagnose(x.r.Context())
	if check.Err != nil {
		x.refuse(http.StatusServiceUnavailable, check.Err)
		return
	}
	x.sendJSON(http.StatusOK, api.Findings{ReadAt: lockjson.Time(check.ReadAt), Findings: check.Value})
}

func (x *exchange) metrics() {
	x.send(http.StatusOK, api.MetricsType, api.Metrics(x.reader.Latest(x.r.Context())))
}

// health ignores the store: restarting the console would not repair it.
func (x *exchange) health() { x.send(http.StatusOK, "text/plain; charset=utf-8", []byte("ok\n")) }
