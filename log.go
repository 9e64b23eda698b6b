package holdfast

import (
	"fmt"
	"log/slog"
	"strconv"
)

// LogValue implements [slog.LogValuer] with the lock's name, kind and token, and a semaphore's
// permits. A nil lease is left out of the log.
func (l *Lease) LogValue() slog.Value {
	if !l.acquired() {
		return slog.GroupValue()
	}
	attrs := []slog.Attr{slog.String("name", l.Name()), slog.String("kind", l.Kind()), slog.Int64("token", l.Token())}
	if n := l.Permits(); n > 0 {
		attrs = append(attrs, slog.Int("permits", n))
	}
	return slog.GroupValue(attrs...)
}

// LogValue implements [slog.LogValuer] with a group for each lease, numbered from 0.
func (l *MultiLease) LogValue() slog.Value {
	var attrs []slog.Attr
	for i, lease := range l.all() {
		attrs = append(attrs, slog.Any(strconv.Itoa(i), lease))
	}
	return slog.GroupValue(attrs...)
}

// LogValue is like [Lease.LogValue], and adds the attempt and the tick, if there is one.
func (r *Run) LogValue() slog.Value {
	if r == nil || !r.acquired() {
		return slog.GroupValue()
	}
	attrs := append(r.Lease.LogValue().Group(), slog.Int("attempt", r.Attempt()))
	if !r.tick.IsZero() {
		attrs = append(attrs, slog.Time("tick", r.tick))
	}
	return slog.GroupValue(attrs...)
}

// LogValue implements [slog.LogValuer] with the lock's name and token, and without the secret.
//
// A JSON handler does not call it for a field of a struct, so give such a struct its own LogValue.
func (h Handle) LogValue() slog.Value {
	switch d, err := h.parse(); {
	case h == "":
		return slog.StringValue("")
	case err != nil: // A damaged handle may still contain the secret.
		return slog.StringValue("malformed")
	default:
		return slog.GroupValue(slog.String("name", d.hold.Name), slog.Int64("token", d.token))
	}
}

// Format implements [fmt.Formatter]. The verb %+v, with which text logs print a struct's exported
// fields, hides the secret as [Handle.LogValue] does. All other verbs print the whole handle.
func (h Handle) Format(f fmt.State, verb rune) {
	text := string(h)
	if verb == 'v' && f.Flag('+') {
		text = h.LogValue().String()
	}
	fmt.Fprintf(f, fmt.FormatString(f, verb), text)
}
