package view

import (
	"fmt"
	"slices"
	"strings"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/console/internal/snapshot"
	"github.com/holdfast-go/holdfast/internal/admin"
	"github.com/holdfast-go/holdfast/internal/duration"
	"github.com/holdfast-go/holdfast/internal/output/shellquote"
	"github.com/holdfast-go/holdfast/internal/output/timeline"
)

// A mark stands for an outcome. Its symbol is for those who cannot tell the colors apart.
type mark struct{ Word, Symbol, Class string }

var (
	gapMark   = mark{"no run", "–", "gap"}
	pauseMark = mark{"paused", "‖", "gap"}
	legend    = []mark{
		{string(holdfast.RunSucceeded), "✓", "good"},
		{string(holdfast.RunFailed), "✕", "bad"},
		{string(holdfast.RunInterrupted), "!", "warn"},
		{string(holdfast.RunInProgress), "▸", "busy"},
		gapMark,
		pauseMark,
	}
	allMarks = slices.Concat(legend, []mark{{string(holdfast.RunStarted), "·", "unknown"}, {string(timeline.NoRun), "", ""}})
)

func markOf(o holdfast.Outcome) mark {
	if i := slices.IndexFunc(allMarks, func(m mark) bool { return m.Word == string(o) }); i >= 0 {
		return allMarks[i]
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
	for _, e := range j.Timeline().Events() {
		row := runRow{Event: e, Mark: markOf(e.Outcome), Host: brief(e.Host, 64), Details: brief(timeline.Details(e.RunInfo), maxDetails)}
		switch {
		case e.Gap != nil && e.Gap.Paused:
			row.Mark, row.Details = pauseMark, describeGap(*e.Gap)
		case e.Gap != nil:
			row.Mark, row.Details = gapMark, describeGap(*e.Gap)
		case e.Outcome == holdfast.RunInProgress:
			row.Took = age(e.Started, j.ReadAt) + " so far"
		case e.Outcome != holdfast.RunInterrupted && e.Outcome != holdfast.RunStarted && e.Attempt != 0:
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
	missed, paused := timeline.Gap{}, timeline.Gap{Paused: true}
	counts := make(map[string]int)
	for _, r := range rows {
		if r.Gap != nil {
			sum := &missed
			if r.Gap.Paused {
				sum = &paused
			}
			sum.Ticks, sum.More = sum.Ticks+r.Gap.Ticks, sum.More || r.Gap.More
		} else if counts[r.Mark.Word]++; counts[r.Mark.Word] == 1 {
			parts = append(parts, r.Mark.Word)
		}
	}
	for i, word := range parts {
		parts[i] = fmt.Sprint(counts[word], " ", word)
	}
	for _, sum := range []timeline.Gap{missed, paused} {
		if sum.Ticks > 0 {
			parts = append(parts, describeGap(sum))
		}
	}
	return strings.Join(parts, ", ")
}

func describeGap(g timeline.Gap) string {
	ticks := countOf(g.Ticks, "tick")
	if g.More {
		ticks = number(g.Ticks) + " or more ticks"
	}
	if g.Paused {
		return ticks + " skipped in a pause"
	}
	return ticks + " had no run"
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
	attempt := timeline.Attempt(r.RunInfo)
	if attempt == fmt.Sprint(r.Attempt) {
		attempt = "attempt " + attempt
	}
	parts := []string{r.Mark.Word, when, attempt, r.Host, r.Took, r.Details}
	return strings.Join(slices.DeleteFunc(parts, func(s string) bool { return s == "" }), " · ")
}

// outputText is like Text, but keeps the lines and tabs of a run's output.
func outputText(output string) string {
	return spellOut(strings.Join(timeline.Lines(output), "\n"), "\n\t")
}

// lastLine returns the line of a run's output that is the most likely to say why it failed.
func lastLine(output string) string {
	lines := timeline.Lines(strings.TrimSpace(output))
	return lines[len(lines)-1]
}

// waitsForFailure reports whether the obstacle of a waiting tick already has the details of the last failure.
func waitsForFailure(r admin.Record) bool {
	return timeline.IsWaiting(r) && strings.Contains(r.Waiting.Reason, r.LastFailure.Details)
}

// runCommand returns the shell command that runs a job of "holdfast cron" by hand, or "".
func runCommand(r admin.Record) string {
	group := timeline.GroupName(r)
	if group == "" || r.Removed || r.Orphaned {
		return ""
	}
	if file := r.State.File; file == "" || strings.HasSuffix(file, "...") { // The record has cut a long path.
		return ""
	}
	words := []string{strings.TrimPrefix(r.Name, group+"/"), group, r.State.File}
	for i, word := range words {
		if Text(word) != word || strings.HasPrefix(word, "-") { // It could not be copied from the page, or would be a flag.
			return ""
		}
		words[i] = shellquote.Word(word)
	}
	return "holdfast cron --run " + strings.Join(words, " ")
}

// PauseID identifies the pause of a job in a form. It returns "" if the job is not paused.
func PauseID(r admin.Record) string {
	if !r.State.Paused() {
		return ""
	}
	return fmt.Sprint(timeline.PausedSince(r).UnixMilli())
}
