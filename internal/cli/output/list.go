package output

import (
	"cmp"
	"strconv"
	"time"

	"github.com/holdfast-go/holdfast"
)

// List formats holds as the table of "holdfast ls". A positive width limits the
// length of the lines.
func List(hs []holdfast.Holder, width int) string { return table(listRows(hs, time.Now()), width) }

func listRows(hs []holdfast.Holder, now time.Time) [][]string {
	rows := [][]string{{"NAME", "STATE", "HOST", "PID", "WHAT", "SINCE", "LEFT", "WAITERS", "KIND", "TOKEN"}}
	for _, h := range hs {
		rows = append(rows, []string{
			quoteField(h.Name), holdState(h), quoteField(h.Host), formatInt(h.PID, 0), labelOrProgram(h), formatSince(h.Since, now),
			FormatTimeLeft(h), formatInt(h.Waiters, -1), h.Kind, formatToken(h),
		})
	}
	return rows
}

// labelOrProgram prefers the label, because the holder chose it for display.
func labelOrProgram(h holdfast.Holder) string {
	if h.Program == "" && h.Label == "" {
		return "owner:" + h.Owner
	}
	return quoteField(cmp.Or(h.Label, h.Program))
}

// formatInt formats n, or a dash if n equals unknown.
func formatInt(n, unknown int) string {
	if n == unknown {
		return "-"
	}
	return strconv.Itoa(n)
}
