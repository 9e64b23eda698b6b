package view

import (
	"fmt"
	"net/url"
	"slices"
	"strings"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/console/internal/snapshot"
	"github.com/holdfast-go/holdfast/internal/duration"
	"github.com/holdfast-go/holdfast/internal/output/timeline"
)

// Jobs is the content of the template "jobs".
type Jobs struct {
	Search string
	Jobs   []*snapshot.Job // those on this page
	Pager  Pager
}

// NewJobs returns the given page of the results of a search, or else the last page.
func NewJobs(search string, found []*snapshot.Job, page int) Jobs {
	query := make(url.Values)
	if search != "" {
		query.Set("q", search)
	}
	j := Jobs{Search: search}
	j.Jobs, j.Pager = paginate(found, page, "job", query)
	return j
}

// A mark stands for an outcome. Its symbol is for those who cannot tell the colors apart.
type mark struct{ Word, Symbol, Class string }

var (
	gapMark = mark{"no run", "–", "gap"}
	legend  = []mark{
		{string(holdfast.RunSucceeded), "✓", "good"},
		{string(holdfast.RunFailed), "✕", "bad"},
		{string(holdfast.RunInterrupted), "!", "warn"},
		{string(holdfast.RunInProgress), "▸", "busy"},
		gapMark,
	}
)

func markOf(o holdfast.Outcome) mark {
	for _, m := range legend {
		if m.Word == string(o) {
			return m
		}
	}
	return mark{brief(string(o), 20), "?", "unknown"}
}

// A runRow is a run or a gap as it is shown. Its texts are ready for the page.
type runRow struct {
	timeline.Event
	Mark                mark
	Host, Took, Details string
}

// maxDetails limits the details of a run on a page that has many jobs.
const maxDetails = 200

// runRows are the runs and gaps of a job, the latest first.
type runRows []runRow

func newRunRows(j *snapshot.Job) (rows runRows) {
	for _, e := range j.Events() {
		row := runRow{Event: e, Mark: markOf(e.Outcome), Host: brief(e.Host, 64), Details: brief(e.Details, maxDetails)}
		switch {
		case e.Gap != nil:
			row.Mark, row.Details = gapMark, describeGap(*e.Gap)
		case e.Outcome == holdfast.RunInProgress:
			row.Took = age(e.Started, j.ReadAt) + " so far"
		case e.Outcome != holdfast.RunInterrupted:
			row.Took = duration.Brief(e.Took)
		}
		rows = append(rows, row)
	}
	return rows
}

// Strip returns the rows, the oldest first.
func (rows runRows) Strip() runRows {
	strip := slices.Clone(rows)
	slices.Reverse(strip)
	return strip
}

// Summary counts the runs by their outcome, and the ticks that had no run.
func (rows runRows) Summary() string {
	var parts []string
	var missed timeline.Gap
	counts := make(map[string]int)
	for _, r := range rows {
		if r.Gap != nil {
			missed.Ticks, missed.More = missed.Ticks+r.Gap.Ticks, missed.More || r.Gap.More
		} else if counts[r.Mark.Word]++; counts[r.Mark.Word] == 1 {
			parts = append(parts, r.Mark.Word)
		}
	}
	for i, word := range parts {
		parts[i] = fmt.Sprint(counts[word], " ", word)
	}
	if missed.Ticks > 0 {
		parts = append(parts, describeGap(missed))
	}
	return strings.Join(parts, ", ")
}

func describeGap(g timeline.Gap) string {
	if g.More {
		return number(g.Ticks) + " or more ticks had no run"
	}
	return count(g.Ticks, "tick") + " had no run"
}

// Title describes the row in one line.
func (r runRow) Title() string {
	if r.Gap != nil {
		return r.Details + ", from " + utc(r.Gap.First)
	}
	when := "started " + utc(r.Started)
	if !r.Tick.IsZero() {
		when = "tick " + utc(r.Tick)
	}
	parts := []string{r.Mark.Word, when, fmt.Sprint("attempt ", r.Attempt), r.Host, r.Took, r.Details}
	return strings.Join(slices.DeleteFunc(parts, func(s string) bool { return s == "" }), " · ")
}
