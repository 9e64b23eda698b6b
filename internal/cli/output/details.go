package output

import (
	"fmt"
	"strings"

	"github.com/holdfast-go/holdfast"
)

// Details formats a hold for "holdfast show", one field per line.
func Details(h holdfast.Holder, store string, sanitize func(string) string) string {
	waiters := "unknown: this store does not count waiters"
	if h.Waiters >= 0 {
		waiters = fmt.Sprint(h.Waiters)
	}
	key := h.Key
	if key != "" {
		key = quoteField(key)
	}
	var b strings.Builder
	for _, field := range [][2]string{
		{"name", quoteField(h.Name)},
		{"key", key},
		{"state", describeState(h)},
		{"kind", h.Kind},
		{"holder", NewHolder(h).Identity()},
		{"since", formatSinceLong(h.Since)},
		{"ends", describeExpiry(h)},
		{"waiters", waiters},
		{"votes", h.Votes},
		{"token", describeToken(h)},
		{"owner", h.Fingerprint},
		{"store", store},
	} {
		if field[1] != "" {
			fmt.Fprintf(&b, "%-9s%s\n", field[0], sanitize(field[1]))
		}
	}
	return b.String()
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
