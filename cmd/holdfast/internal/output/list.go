package output

import (
	"cmp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/admin"
	"github.com/holdfast-go/holdfast/internal/output/lockjson"
	"github.com/holdfast-go/holdfast/internal/output/timeline"
)

// An Entry is one row of "holdfast ls". It has holds, a record, or both.
type Entry struct {
	Holds  []holdfast.Holder // a group from [GroupShared]
	Record admin.Record

	Deadlocks lockjson.Deadlocks // may include those of other entries
}

// Name returns the name of the lock or the record.
func (e Entry) Name() string {
	if len(e.Holds) > 0 {
		return e.Holds[0].Name
	}
	return e.Record.Name
}

// Summary describes e in a few words.
func (e Entry) Summary() string {
	if len(e.Holds) > 0 {
		return HeldBy(e.Holds...).String()
	}
	return recordState(e.Record) + ", " + recordNote(e.Record)
}

// NewEntries joins each hold with its record. The arguments and the result are sorted by name.
func NewEntries(hs []holdfast.Holder, rs []admin.Record) (entries []Entry) {
	joined := make([]bool, len(rs))
	for _, group := range GroupShared(hs) {
		e := Entry{Holds: group}
		i, found := slices.BinarySearchFunc(rs, e.Name(), func(r admin.Record, name string) int { return strings.Compare(r.Name, name) })
		if found && timeline.HasToken(rs[i], group[0].Token) {
			e.Record, joined[i] = rs[i], true
		}
		entries = append(entries, e)
	}
	for i, r := range rs {
		if !joined[i] {
			entries = append(entries, Entry{Record: r})
		}
	}
	slices.SortStableFunc(entries, func(a, b Entry) int { return strings.Compare(a.Name(), b.Name()) })
	return entries
}

// ListJSON returns one object for each hold, and one for each record without a hold.
func ListJSON(entries []Entry) (objects []any) {
	for _, e := range entries {
		if len(e.Holds) == 0 {
			objects = append(objects, lockjson.NewUnheld(e.Record))
		}
		for _, r := range NewHolds(e.Holds) {
			r.Stored = lockjson.NewStored(e.Record)
			e.Deadlocks.Annotate(&r)
			objects = append(objects, r)
		}
	}
	return objects
}

// List formats the table of "holdfast ls". A positive width limits the length of the lines.
func List(entries []Entry, width int) string {
	rows := listRows(entries, time.Now())
	if width > 0 {
		rows = fitList(rows, width)
	}
	return align(rows, width)
}

// listRows has the column NOTE only if a row needs it.
func listRows(entries []Entry, now time.Time) [][]string {
	rows := [][]string{{"NAME", "STATE", "HOST", "PID", "WHAT", "SINCE", "LEFT", "WAITERS", "KIND", "TOKEN", "NOTE"}}
	for _, e := range entries {
		if len(e.Holds) == 0 {
			rows = append(rows, recordRow(e.Record, now))
		} else {
			rows = append(rows, holdRow(e, now))
		}
	}
	note := len(rows[0]) - 1
	noted := slices.ContainsFunc(rows[1:], func(row []string) bool { return row[note] != "" })
	for i, row := range rows {
		if row[note] = cmp.Or(row[note], "-"); !noted {
			rows[i] = row[:note]
		}
	}
	return rows
}

func holdRow(e Entry, now time.Time) []string {
	group := e.Holds
	h, what, note := group[0], NewHolder(group[0]).what(), recordNote(e.Record)
	switch {
	case h.Kind == KindPermit:
		h, what = summarize(group), "permits:"+usageRatio(lockjson.UsageOf(group))
	case len(group) > 1:
		h, what = summarize(group), "readers:"+strconv.Itoa(len(group))
	case h.Detached:
		note = "detached"
	}
	note = cmp.Or(silenceNote(group...), note)
	if e.Deadlocks.Of(group) != nil {
		note = "deadlock"
	}
	return []string{
		quoteField(h.Name), lockjson.HoldState(h), quoteField(h.Host), formatInt(h.PID), what, formatSince(h.Since, now),
		FormatTimeLeft(h), formatWaiters(h), shownKind(h, e.Record), formatInt(h.Token), note,
	}
}

func formatWaiters(h holdfast.Holder) string {
	if h.Waiters < 0 {
		return "unknown"
	}
	return strconv.Itoa(h.Waiters)
}

// formatInt formats n, or a dash for 0, such as the token of another library's hold.
func formatInt[T int | int64](n T) string {
	if n == 0 {
		return "-"
	}
	return strconv.FormatInt(int64(n), 10)
}
