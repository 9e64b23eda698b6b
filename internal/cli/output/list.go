package output

import (
	"strconv"
	"time"

	"github.com/holdfast-go/holdfast"
)

// List formats holds as the table of "holdfast ls", with one row for all shared holds
// of a lock. A positive width limits the length of the lines.
func List(hs []holdfast.Holder, width int) string { return table(listRows(hs, time.Now()), width) }

func listRows(hs []holdfast.Holder, now time.Time) [][]string {
	rows := [][]string{{"NAME", "STATE", "HOST", "PID", "WHAT", "SINCE", "LEFT", "WAITERS", "KIND", "TOKEN"}}
	for _, group := range GroupShared(hs) {
		h, what := group[0], NewHolder(group[0]).what()
		switch {
		case h.Kind == KindPermit:
			h, what = summarize(group), "permits:"+UsageOf(group).ratio()
		case len(group) > 1:
			h, what = summarize(group), "readers:"+strconv.Itoa(len(group))
		}
		rows = append(rows, []string{
			quoteField(h.Name), holdState(h), quoteField(h.Host), formatInt(h.PID, 0), what, formatSince(h.Since, now),
			FormatTimeLeft(h), formatInt(h.Waiters, -1), h.Kind, formatToken(h),
		})
	}
	return rows
}

// formatInt formats n, or a dash if n equals unknown.
func formatInt(n, unknown int) string {
	if n == unknown {
		return "-"
	}
	return strconv.Itoa(n)
}
