package output

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/admin"
	"github.com/holdfast-go/holdfast/internal/duration"
	"github.com/holdfast-go/holdfast/internal/epoch"
	"github.com/holdfast-go/holdfast/internal/output/listing"
	"github.com/holdfast-go/holdfast/internal/output/lockjson"
	"github.com/holdfast-go/holdfast/internal/output/timeline"
)

// The kinds of a [admin.Record].
const (
	KindElection = "election"
	KindOnce     = "once"
	KindLatch    = "latch"
)

// recordToken returns the token of the leader or of the job's current run, or 0.
func recordToken(r admin.Record) int64 {
	return cmp.Or(epoch.Strip(r.Leader.Token), timeline.Current(r).Token)
}

// shownKind returns the kind of a hold for people. A mutex with a record is a leader or a job.
func shownKind(h holdfast.Holder, r admin.Record) string {
	return listing.Kind(cmp.Or(r.Kind, h.Kind))
}

// recordState is like [lockjson.RecordState], but a job's other runs count too.
func recordState(r admin.Record) string {
	if r.Removed {
		return "removed"
	}
	if r.Kind == KindOnce {
		return string(timeline.Current(r).Outcome)
	}
	return lockjson.RecordState(r)
}

// recordRow formats a record without a hold as a row of "holdfast ls".
func recordRow(r admin.Record, now time.Time) []string {
	var process holdfast.Holder
	state, what, left, note := recordState(r), "-", "-", ""
	switch run := timeline.Current(r); r.Kind {
	case KindElection:
		process, note = holdfast.Holder{Host: r.Leader.Host, PID: r.Leader.PID}, recordNote(r)
	case KindOnce:
		process = holdfast.Holder{Host: run.Host, PID: run.PID, Since: run.Started}
		state, what, left = jobState(r), jobTiming(r), "due"
		if due := jobDue(r); due.IsZero() {
			left = "-"
		} else if due.After(now) {
			left = duration.Brief(due.Sub(now))
		}
		if run.Details != "" {
			note = quoteCell(run.Details)
		}
	case KindLatch:
		what = recordNote(r)
	}
	process.Token = recordToken(r)
	return []string{
		quoteField(r.Name), state, quoteCell(process.Host), formatInt(process.PID), what,
		formatSince(process.Since, now), left, "-", quoteField(listing.Kind(r.Kind)), formatInt(process.Token), note,
	}
}

// recordNote summarizes r in one field. It returns "" for the zero Record.
func recordNote(r admin.Record) string {
	switch {
	case r.Kind == KindElection && r.Leader.Value == "":
		return "leader"
	case r.Kind == KindElection:
		return "leader:" + quoteField(r.Leader.Value)
	case len(jobFlags(r)) > 0:
		return strings.Join(jobFlags(r), ",")
	case r.Kind == KindOnce:
		return jobTiming(r)
	case r.Kind == KindLatch:
		return "count:" + strconv.Itoa(r.Count)
	}
	return ""
}

// recordDetails formats a record without a hold for "holdfast show".
func recordDetails(r admin.Record, store string, sanitize func(string) string) string {
	state := quoteCell(recordState(r))
	var process [][2]string
	if r.Kind == KindOnce {
		state, process = jobState(r), newJob(r).processFields()
	}
	fields := [][2]string{{"name", quoteField(r.Name)}, {"state", state}, {"kind", listing.Kind(r.Kind)}}
	return formatFields(sanitize, slices.Concat(fields, process, recordFields(r), [][2]string{{"store", store}}))
}

// recordFields returns the fields of r that a hold lacks.
func recordFields(r admin.Record) [][2]string {
	switch r.Kind {
	case KindElection:
		return [][2]string{{"leader", quoteField(r.Leader.Value)}}
	case KindOnce:
		return newJob(r).fields()
	case KindLatch:
		return [][2]string{{"count", strconv.Itoa(r.Count)}}
	}
	return nil
}

// DescribeRecord returns a sentence about a closed latch or a last run.
func DescribeRecord(r admin.Record) string {
	if r.Kind == KindLatch {
		return fmt.Sprintf("latch %q is closed with a count of %d", r.Name, r.Count)
	}
	if r.State.Paused() {
		return newJob(r).describeLastRun() + ", and the job is paused"
	}
	return newJob(r).describeLastRun()
}
