package record

import (
	"cmp"
	"slices"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/lazyregexp"
)

// MaxRuns is the number of runs that a record has, with the last one.
const MaxRuns = 20

// ReportGrace is how long the store must have been reachable before an attempt whose lock has expired
// counts as interrupted. It may have succeeded during an outage, and its report may need two requests.
const ReportGrace = 7 * time.Second

// MaxLead is how far a tick or another recorded time may be ahead of a clock. A start may be a minute
// early, and the other minute is for the difference between clocks.
const MaxLead = 2 * time.Minute

// MaxProgram is the limit of Record.Program in bytes.
const MaxProgram = 200

// The outcomes of a run.
const (
	Succeeded   = "succeeded"
	Failed      = "failed"
	Interrupted = "interrupted"
)

const (
	// How long after its period or its next tick the record of a run is kept for operators. A
	// scheduled job stays longer, because it is overdue only while it has a record.
	periodRetention = 7 * 24 * time.Hour
	tickRetention   = 90 * 24 * time.Hour

	// maxEarlierText limits the texts of earlier runs, because every start reads the record.
	maxEarlierText = 200
)

// An EarlierRun is a run before the last one. Its fields are those of a Record.
type EarlierRun struct {
	Token   int64         `json:"token"`
	Tick    time.Time     `json:"tick,omitzero"`
	Next    time.Time     `json:"next,omitzero"`
	Retries int           `json:"retries,omitempty"`
	Host    string        `json:"host,omitempty"`
	Started time.Time     `json:"started"`
	Ran     time.Duration `json:"ran_ns,omitempty"`
	Outcome string        `json:"outcome"`
	Text    string        `json:"text,omitempty"`
}

// Tolerance returns how early a start may be, given the time between two starts.
func Tolerance(gap time.Duration) time.Duration { return min(gap/10, time.Minute) }

// InFuture reports whether t, the time of something that has happened, shows a clock to be wrong.
func InFuture(t, now time.Time) bool { return t.Sub(now) > MaxLead }

// Rank returns the time by which to order an event. One that a wrong clock has put in the future
// counts as the oldest, so that it hides no later event.
func Rank(t, now time.Time) time.Time {
	if InFuture(t, now) {
		return time.Time{}
	}
	return t
}

// ProgramsDiffer reports whether two programs are known to be different jobs. Operators run true to
// mark a job as done.
func ProgramsDiffer(a, b string) bool {
	known := func(program string) bool { return program != "" && program != "true" }
	stem := func(program string) string { return varying().ReplaceAllString(program, "$1") }
	return known(a) && known(b) && a != b && stem(a) != stem(b)
}

// varying matches an interpreter's version, and the number of a script that a build server has generated.
var varying = lazyregexp.New(`^(python|node|ruby|perl|php)[\d.]+$|\d{6,}`)

// SinceStart returns the time since the last run started, on the store's clock.
func (r Record) SinceStart() time.Duration { return r.Age + r.Took }

// SinceFirstAttempt is like SinceStart, but counts from the first attempt of its tick or period.
func (r Record) SinceFirstAttempt() time.Duration { return r.SinceStart() + r.Delay }

// Duration returns how long the last run took, or 0 if it has reported no outcome.
func (r Record) Duration() time.Duration {
	if r.Outcome != Succeeded && r.Outcome != Failed {
		return r.Ran
	}
	return cmp.Or(r.Ran, r.Took) // The runs that earlier releases stored have only Took.
}

// StartTime returns when the last run started on the clock of its machine or, if the record
// lacks that, on the clock that shows now.
func (r Record) StartTime(now time.Time) time.Time {
	if r.Started.IsZero() {
		return Stamp(now.Add(-r.SinceStart()))
	}
	return r.Started
}

// LastSuccess returns when the latest successful run ended, or the zero time.
func (r Record) LastSuccess(now time.Time) time.Time {
	if r.Outcome == Succeeded && r.Text != OverlapText {
		return Stamp(r.StartTime(now).Add(r.Duration()))
	}
	return r.Success
}

// Stamp returns t as it is stored. A damaged record can give any time, but JSON has only the
// years 0 to 9999.
func Stamp(t time.Time) time.Time {
	switch t = t.UTC(); {
	case t.Year() < 0:
		return time.Time{}
	case t.Year() > 9999:
		return time.Date(9999, 12, 31, 23, 59, 59, 0, time.UTC)
	}
	return t.Truncate(time.Millisecond)
}

// Successor returns the record that replaces r. It has no last run, and that of r has become an
// earlier one.
func (r Record) Successor(now time.Time) Record {
	next := Record{Name: r.Name, Version: r.NextVersion(), Kind: Once, Success: r.LastSuccess(now), Earlier: r.Earlier}
	if r.Token != 0 {
		last := EarlierRun{
			Token: r.Token, Tick: r.Tick, Next: r.Next, Retries: r.Retries, Host: Cut(r.Host, maxEarlierText), Started: r.StartTime(now),
			Ran: r.Duration(), Outcome: cmp.Or(r.Outcome, Interrupted), Text: Cut(r.Text, maxEarlierText),
		}
		next.Earlier = slices.Concat([]EarlierRun{last}, r.Earlier[:min(len(r.Earlier), MaxRuns-2)])
	}
	return next
}

// RunTTL returns how long the store must keep the record of a run.
func (r Record) RunTTL() time.Duration {
	switch gap := r.Next.Sub(r.Tick); {
	case r.Token == 0:
		return IdleTTL
	case gap <= 0:
		return min(max(r.Period, 0), driver.MaxValueTTL-periodRetention) + periodRetention
	case gap <= driver.MaxValueTTL-tickRetention:
		return gap + tickRetention
	}
	return 0 // as for the 29th of February
}

// encodeRuns is like encode, but drops the oldest runs and then shortens the text until the
// record fits a value. JSON needs up to six bytes for one byte of text.
func (r Record) encodeRuns() []byte {
	for {
		data := r.encode()
		switch {
		case len(data) > driver.MaxValueBytes && r.Job != nil && len(r.Job.Runs) > 0:
			r.Job.Runs = r.Job.Runs[:len(r.Job.Runs)-1]
		case len(data) > driver.MaxValueBytes && r.Job != nil && len(r.Job.Pauses) > 1:
			r.Job.Pauses = r.Job.Pauses[:1]
		case len(data) <= driver.MaxValueBytes || len(r.Earlier) == 0 && r.Text == "":
			return data
		case len(r.Earlier) > 0:
			r.Earlier = r.Earlier[:len(r.Earlier)-1]
		default:
			r.Text = Cut(r.Text, len(r.Text)/2)
		}
	}
}

// Cut returns s as valid UTF-8 of at most limit bytes. It marks a cut with three dots.
func Cut(s string, limit int) string {
	const mark = "..."
	if s = strings.ToValidUTF8(s, "\uFFFD"); len(s) <= limit {
		return s
	}
	if limit < len(mark) {
		return ""
	}
	end := limit - len(mark)
	for !utf8.RuneStart(s[end]) {
		end--
	}
	return s[:end] + mark
}
