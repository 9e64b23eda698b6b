package console

import (
	"bytes"
	"cmp"
	"compress/gzip"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"time"

	"github.com/holdfast-go/holdfast/console/internal/snapshot"
	"github.com/holdfast-go/holdfast/console/internal/view"
	"github.com/holdfast-go/holdfast/internal/jobbatch"
)

const (
	// batchTime is how long one request keeps changing jobs. The visitor is asked to continue with the rest.
	batchTime = 15 * time.Second

	maxTargetBytes = 32 << 20 // after decompression
)

// batchAction returns what the route does to several jobs, or "" for any other route.
func (x *exchange) batchAction() jobbatch.Action {
	if action, ok := strings.CutSuffix(x.path, "-jobs"); ok {
		return jobbatch.Action(action)
	}
	return ""
}

// confirmBatch lists the jobs that the query selects, and asks for confirmation.
func (x *exchange) confirmBatch() {
	if !x.mayChange() {
		return
	}
	q, err := snapshot.ParseJobQuery(x.r.Form)
	if err != nil {
		x.refuse(http.StatusBadRequest, err)
		return
	}
	x.reader.Refresh(x.r.Context(), "")
	s := x.reader.Visit(x.r.Context())
	if err := cmp.Or(s.Err, s.RecordsErr); err != nil {
		x.explain(http.StatusServiceUnavailable, "Nothing was changed", view.Message{Err: err})
		return
	}
	b := view.Batch{Action: x.batchAction(), Query: q}
	b.Jobs = view.Changed(b.Action, s.SearchJobs(q))
	if len(b.Jobs) == 0 {
		x.explain(http.StatusConflict, "Nothing was changed", view.Message{Err: fmt.Errorf("there is no such job to %s", b.Action)})
		return
	}
	var targets []jobbatch.Target
	for _, j := range b.Jobs {
		targets = append(targets, jobbatch.NewTarget(*j.Record))
	}
	b.Targets = encodeTargets(targets)
	x.sendPage(http.StatusOK, view.Page{Template: "batch", Title: view.BatchTitle(b.Action, len(b.Jobs)), Snapshot: s, Content: b})
}

// runBatch changes the jobs that the form lists. The query only says where to go afterwards.
func (x *exchange) runBatch() {
	if !x.mayChange() {
		return
	}
	q, queryErr := snapshot.ParseJobQuery(x.r.Form)
	targets, targetsErr := decodeTargets(x.r.Form.Get("jobs"))
	if err := cmp.Or(queryErr, targetsErr); err != nil {
		x.refuse(http.StatusBadRequest, err)
		return
	}
	b := x.applyBatch(targets)
	b.Query = q
	if b.Done == len(targets) {
		x.refresh("")
		next := q.Values()
		next.Set("done", b.Action.Done())
		next.Set("left", strconv.Itoa(len(view.Changed(b.Action, x.reader.Latest(x.r.Context()).SearchJobs(q)))))
		x.redirect(&url.URL{Path: "jobs", RawQuery: next.Encode()})
		return
	}
	if len(b.Untried) > 0 {
		b.Targets = encodeTargets(b.Untried)
	}
	x.sendPage(http.StatusConflict, view.Page{Template: "batch", Title: "Not all jobs were " + b.Action.Done(), Content: b})
}

func (x *exchange) applyBatch(targets []jobbatch.Target) view.Batch {
	ctx, cancel := x.changeContext()
	defer cancel()
	b, began := view.Batch{Action: x.batchAction()}, time.Now()
	for name, err := range b.Action.Apply(ctx, x.locks, targets) {
		x.logChange(err, slog.String("lock", name))
		if err != nil {
			b.Failures = append(b.Failures, view.BatchFailure{Name: name, Err: err})
		} else {
			b.Done++
		}
		if time.Since(began) > batchTime {
			break
		}
	}
	b.Untried = targets[b.Done+len(b.Failures):]
	return b
}

// encodeTargets puts the jobs into the form, so that any replica of the console changes exactly those.
// Compression keeps 10,000 of them well within the 1 MB that proxies commonly accept.
func encodeTargets(targets []jobbatch.Target) string {
	var b bytes.Buffer
	w := gzip.NewWriter(&b)
	_ = json.NewEncoder(w).Encode(targets) // Neither can fail on a buffer.
	_ = w.Close()
	return base64.RawURLEncoding.EncodeToString(b.Bytes())
}

func decodeTargets(text string) (targets []jobbatch.Target, err error) {
	var data []byte
	r, err := gzip.NewReader(base64.NewDecoder(base64.RawURLEncoding, strings.NewReader(text)))
	if err == nil {
		data, err = io.ReadAll(io.LimitReader(r, maxTargetBytes))
	}
	if err != nil || json.Unmarshal(data, &targets) != nil || len(targets) == 0 {
		return nil, errors.New("the form has no valid list of jobs; select them on the Jobs page")
	}
	return targets, nil
}
