package output

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/lockjson"
)

// The kinds of a [holdfast.Record].
const (
	KindElection = "election"
	KindOnce     = "once"
	KindLatch    = "latch"
)

// recordToken returns the token of the leader or the last run, or 0.
func recordToken(r holdfast.Record) int64 { return cmp.Or(r.Leader.Token, r.LastRun.Token) }

// describes reports whether h is the hold of the leader or the run in r.
func describes(r holdfast.Record, h holdfast.Holder) bool {
	return r.Name == h.Name && h.Token != 0 && h.Token == recordToken(r)
}

// recordRow formats a record without a hold as a row of "holdfast ls".
func recordRow(r holdfast.Record, now time.Time) []string {
	var process holdfast.Holder
	what, left, note := "-", "-", ""
	switch run := r.LastRun; r.Kind {
	case KindElection:
		process, note = holdfast.Holder{Host: r.Leader.Host, PID: r.Leader.PID}, recordNote(r)
	case KindOnce:
		process, what, left = holdfast.Holder{Host: run.Host, PID: run.PID, Since: run.Started}, recordNote(r), "due"
		if run.Due.After(now) {
			left = RoundDuration(run.Due.Sub(now)).String()
		}
		if run.Details != "" {
			note = quoteField(run.Details)
		}
	case KindLatch:
		what = recordNote(r)
	}
	process.Token = recordToken(r)
	return []string{
		quoteField(r.Name), quoteField(lockjson.RecordState(r)), quoteField(process.Host), formatInt(process.PID, 0), what,
		formatSince(process.Since, now), left, "-", quoteField(r.Kind), formatToken(process), note,
	}
}

// recordNote summarizes r in one field. It returns "" for the zero Record.
func recordNote(r holdfast.Record) string {
	switch {
	case r.Kind == KindElection && r.Leader.Value == "":
		return "leader"
	case r.Kind == KindElection:
		return "leader:" + quoteField(r.Leader.Value)
	case r.Kind == KindOnce:
		return "every:" + r.LastRun.Period.String()
	case r.Kind == KindLatch:
		return "count:" + strconv.Itoa(r.Count)
	}
	return ""
}

// recordDetails formats a record without a hold for "holdfast show".
func recordDetails(r holdfast.Record, store string, sanitize func(string) string) string {
	fields := [][2]string{{"name", quoteField(r.Name)}, {"state", quoteField(lockjson.RecordState(r))}, {"kind", r.Kind}}
	if run := r.LastRun; r.Kind == KindOnce {
		fields = append(fields, [][2]string{
			{"run by", NewHolder(holdfast.Holder{Host: run.Host, PID: run.PID}).Identity()},
			{"started", formatSinceLong(run.Started)},
			{"token", strconv.FormatInt(run.Token, 10)},
		}...)
	}
	return formatFields(sanitize, slices.Concat(fields, recordFields(r), [][2]string{{"store", store}}))
}

// recordFields returns the fields of r that a hold lacks.
func recordFields(r holdfast.Record) [][2]string {
	switch run := r.LastRun; r.Kind {
	case KindElection:
		return [][2]string{{"leader", quoteField(r.Leader.Value)}}
	case KindOnce:
		return [][2]string{{"outcome", describeOutcome(run)}, {"every", run.Period.String()}, {"due", describeDue(run.Due)}}
	case KindLatch:
		return [][2]string{{"count", strconv.Itoa(r.Count)}}
	}
	return nil
}

func describeOutcome(run holdfast.RunInfo) string {
	text := quoteField(string(run.Outcome))
	if run.Outcome == holdfast.RunInterrupted {
		return text + ": the run ended without recording an outcome"
	}
	if run.Took > 0 {
		text += " after " + RoundDuration(run.Took).String()
	}
	if run.Details != "" {
		text += " (" + run.Details + ")"
	}
	return text
}

func describeDue(due time.Time) string {
	left := time.Until(due)
	if left <= 0 {
		return "now"
	}
	return fmt.Sprintf("%s (in %s)", due.Local().Format(time.DateTime), RoundDuration(left))
}

// DescribeRecord returns a sentence about a closed latch or a last run.
func DescribeRecord(r holdfast.Record) string {
	if r.Kind == KindLatch {
		return fmt.Sprintf("latch %q is closed with a count of %d", r.Name, r.Count)
	}
	run := r.LastRun
	return fmt.Sprintf("the last run of %q (%s, token %d) started at %s on %s",
		r.Name, run.Outcome, run.Token, formatTime(time.DateTime, run.Started, time.Now()), run.Host)
}
