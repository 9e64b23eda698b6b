package output

import (
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/holdfast-go/holdfast"
)

// Details formats a hold for "holdfast show", one field per line.
func Details(h holdfast.Holder, store string, sanitize func(string) string) string {
	return formatFields(sanitize, [][2]string{
		{"name", quoteField(h.Name)},
		{"key", describeKey(h)},
		{"state", describeState(h)},
		{"kind", h.Kind},
		{"holder", NewHolder(h).Identity()},
		{"since", formatSinceLong(h.Since)},
		{"ends", describeExpiry(h)},
		{"waiters", describeWaiters(h)},
		{"votes", h.Votes},
		{"token", describeToken(h)},
		{"owner", h.Fingerprint},
		{"store", store},
	})
}

// ReaderDetails is like Details for a lock with several readers, which it lists in a table.
func ReaderDetails(readers []holdfast.Holder, store string, sanitize func(string) string) string {
	now, sum := time.Now(), summarize(readers)
	rows := [][]string{{"READER", "STATE", "HOST", "PID", "WHAT", "SINCE", "LEFT", "TOKEN", "OWNER"}}
	for i, h := range readers {
		rows = append(rows, []string{
			strconv.Itoa(i + 1), holdState(h), quoteField(h.Host), formatInt(h.PID, 0), NewHolder(h).what(),
			formatSince(h.Since, now), FormatTimeLeft(h), formatToken(h), h.Fingerprint,
		})
	}
	return formatFields(sanitize, [][2]string{
		{"name", quoteField(sum.Name)},
		{"key", describeKey(sum)},
		{"state", holdState(sum)},
		{"kind", sum.Kind},
		{"readers", strconv.Itoa(len(readers))},
		{"waiters", describeWaiters(sum)},
		{"store", store},
	}) + "\n" + table(rows, 0)
}

// formatFields omits the fields that have no value.
func formatFields(sanitize func(string) string, fields [][2]string) string {
	var b strings.Builder
	for _, field := range fields {
		if field[1] != "" {
			fmt.Fprintf(&b, "%-9s%s\n", field[0], sanitize(field[1]))
		}
	}
	return b.String()
}

func describeKey(h holdfast.Holder) string {
	if h.Key == "" {
		return ""
	}
	return quoteField(h.Key)
}

func describeWaiters(h holdfast.Holder) string {
	if h.Waiters < 0 {
		return "unknown: this store does not count waiters"
	}
	return strconv.Itoa(h.Waiters)
}

func describeState(h holdfast.Holder) string {
	switch {
	case h.Revoked && h.Resting:
		return "revoked: released, but reserved until --at-least has passed"
	case h.Revoked && h.Foreign:
		return "revoked: the holder cannot be notified and may still be running"
	case h.Revoked:
		return "revoked: the holder was asked to stop and has not released the lock yet"
	case h.Resting:
		return "resting: released, but reserved until --at-least has passed"
	case h.Unsure:
		return "recently held: too few servers replied to confirm it"
	}
	return "held"
}

func describeToken(h holdfast.Holder) string {
	if h.Foreign {
		return "none: the holder does not use Holdfast"
	}
	return formatToken(h)
}

func describeExpiry(h holdfast.Holder) string {
	switch {
	case h.Session:
		return "with the holder's session"
	case h.Until.IsZero():
		return "never: the lock has no TTL"
	case h.Resting:
		return "in " + FormatTimeLeft(h)
	case h.Revoked:
		return "in " + FormatTimeLeft(h) + " at the latest"
	}
	return "in " + FormatTimeLeft(h) + " unless renewed"
}
