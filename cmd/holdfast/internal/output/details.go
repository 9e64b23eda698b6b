package output

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/admin"
	"github.com/holdfast-go/holdfast/internal/output/listing"
	"github.com/holdfast-go/holdfast/internal/output/lockjson"
)

// Details formats an entry for "holdfast show".
func Details(e Entry, store string, sanitize func(string) string) string {
	switch {
	case len(e.Holds) == 0:
		return recordDetails(e.Record, store, sanitize)
	case len(e.Holds) > 1 || e.Holds[0].Kind == KindPermit:
		return sharedDetails(e.Holds, store, sanitize)
	}
	return holdDetails(e.Holds[0], e.Record, store, sanitize)
}

// holdDetails formats one hold and its record, one field per line.
func holdDetails(h holdfast.Holder, r admin.Record, store string, sanitize func(string) string) string {
	fields := [][2]string{
		{"name", quoteField(h.Name)},
		{"key", describeKey(h)},
		{"state", describeState(h)},
		{"kind", shownKind(h, r)},
		{"holder", NewHolder(h).Identity()},
		{"since", formatSinceLong(h.Since)},
		{"ends", describeExpiry(h)},
		{"waiters", describeWaiters(h)},
		{"votes", h.Votes},
		{"token", describeToken(h)},
		{"client ID", h.Owner},
		{"fingerprint", h.Fingerprint},
	}
	return formatFields(sanitize, slices.Concat(fields, recordFields(r), [][2]string{{"store", store}}))
}

// sharedDetails is like holdDetails for a lock with shared holds, which it lists in a table.
func sharedDetails(hs []holdfast.Holder, store string, sanitize func(string) string) string {
	now, sum := time.Now(), summarize(hs)
	noun, usage := HolderNoun(sum.Kind), ""
	rows := [][]string{{strings.ToUpper(noun), "STATE", "HOST", "PID", "WHAT", "SINCE", "LEFT", "TOKEN", "FINGERPRINT"}}
	for i, h := range hs {
		rows = append(rows, []string{
			strconv.Itoa(i + 1), cmp.Or(silenceNote(h), lockjson.HoldState(h)), quoteField(h.Host), formatInt(h.PID), NewHolder(h).what(),
			formatSince(h.Since, now), FormatTimeLeft(h), formatInt(h.Token), h.Fingerprint,
		})
	}
	if sum.Kind == KindPermit {
		usage = DescribeUsage(lockjson.UsageOf(hs))
		insertPermits(rows, func(i int) int { return hs[i].Permits })
	}
	return formatFields(sanitize, [][2]string{
		{"name", quoteField(sum.Name)},
		{"key", describeKey(sum)},
		{"state", lockjson.HoldState(sum)},
		{"kind", listing.Kind(sum.Kind)},
		{"usage", usage},
		{noun + "s", strconv.Itoa(len(hs))},
		{"waiters", describeWaiters(sum)},
		{"store", store},
	}) + "\n" + table(rows, 0)
}

// insertPermits inserts PERMITS as the third column of a table of holders or waiters.
func insertPermits(rows [][]string, permits func(i int) int) {
	rows[0] = slices.Insert(rows[0], 2, "PERMITS")
	for i, row := range rows[1:] {
		rows[i+1] = slices.Insert(row, 2, formatInt(permits(i)))
	}
}

const labelWidth = len("fingerprint  ")

// formatFields omits the fields that have no value.
func formatFields(sanitize func(string) string, fields [][2]string) string {
	var b strings.Builder
	for _, field := range fields {
		if field[1] != "" {
			fmt.Fprintf(&b, "%-*s%s\n", labelWidth, field[0], sanitize(field[1]))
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
	if h.WaitersPending {
		return "not known yet: some have just come or gone"
	}
	if h.Waiters < 0 {
		return "unknown: the store cannot count them"
	}
	return strconv.Itoa(h.Waiters)
}

func describeState(h holdfast.Holder) string {
	switch {
	case h.Unrecognized && !h.Revoked:
		return "held: in the format of no known lock library, so it may be other data"
	case h.Revoked && h.Resting:
		return "revoked: released, but reserved until --at-least has passed"
	case h.Revoked && h.Foreign:
		return "revoked: the holder cannot be notified and may still be running"
	case h.Revoked && h.Detached:
		return "revoked: detached, and its handle can no longer renew it"
	case h.Revoked && !h.SilentSince.IsZero():
		return "revoked: " + silenceNote(h) + "; a dead holder cannot stop, so its lock lasts until it expires or unlock --now"
	case h.Revoked:
		return "revoked: the holder was asked to stop and has not released the lock yet"
	case h.Resting:
		return "resting: released, but reserved until --at-least has passed"
	case !h.SilentSince.IsZero():
		return "held: " + silenceNote(h) + ", so the holder may be dead, paused or cut off"
	case h.Unsure:
		return "recently held: too few servers replied to confirm it"
	case h.Detached:
		return "held: detached, so no process renews it"
	}
	return "held"
}

func describeToken(h holdfast.Holder) string {
	if h.Foreign {
		return "unknown: the holder does not use Holdfast"
	}
	return formatInt(h.Token)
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
