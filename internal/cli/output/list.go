package output

import (
	"strconv"
	"time"

	"github.com/holdfast-go/holdfast"
)

// List formats holds as the table of "holdfast ls", with one row for all readers of a
// lock. A positive width limits the length of the lines.
func List(hs []holdfast.Holder, width int) string { return table(listRows(hs, time.Now()), width) }

func listRows(hs []holdfast.Holder, now time.Time) [][]string {
	rows := [][]string{{"NAME", "STATE", "HOST", "PID", "WHAT", "SINCE", "LEFT", "WAITERS", "KIND", "TOKEN"}}
	for _, group := range GroupReaders(hs) {
		h, what := group[0], NewHolder(group[0]).what()
		if len(group) > 1 {
			h, what = summarize(group), "readers:"+strconv.Itoa(len(group))
		}
		rows = append(rows, []string{
			quoteField(h.Name), holdState(h), quoteField(h.Host), formatInt(h.PID, 0), what, formatSince(h.Since, now),
			FormatTimeLeft(h), formatInt(h.Waiters, -1), h.Kind, formatToken(h),
		})
	}
	return rows
}

// GroupReaders splits hs, which is sorted by name. The readers of a lock form one group,
// and every other hold has its own.
func GroupReaders(hs []holdfast.Holder) (groups [][]holdfast.Holder) {
	for len(hs) > 0 {
		n := 1
		for n < len(hs) && hs[0].Kind == KindRead && hs[n].Kind == KindRead && hs[n].Name == hs[0].Name {
			n++
		}
		groups, hs = append(groups, hs[:n]), hs[n:]
	}
	return groups
}

// summarize returns a hold that spans those of the readers and has only the details that
// they all share.
func summarize(readers []holdfast.Holder) holdfast.Holder {
	sum := LastToExpire(readers)
	sum.Token = 0
	for _, h := range readers {
		if h.Host != sum.Host {
			sum.Host, sum.PID = "", 0
		}
		if h.PID != sum.PID {
			sum.PID = 0
		}
		if !h.Since.IsZero() && (sum.Since.IsZero() || h.Since.Before(sum.Since)) {
			sum.Since = h.Since
		}
		sum.Revoked = sum.Revoked && h.Revoked
	}
	return sum
}

// formatInt formats n, or a dash if n equals unknown.
func formatInt(n, unknown int) string {
	if n == unknown {
		return "-"
	}
	return strconv.Itoa(n)
}
