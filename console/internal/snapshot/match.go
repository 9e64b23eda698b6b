package snapshot

import (
	"slices"
	"strconv"
	"strings"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/admin"
	"github.com/holdfast-go/holdfast/internal/output/listing"
	"github.com/holdfast-go/holdfast/internal/output/timeline"
)

// A matcher is the text of a search.
type matcher struct {
	lower   string
	state   string            // the name of the state that the text spells, if any
	pid     int               // 0 unless the text is a number
	pattern func(string) bool // nil unless the text has a wildcard
}

func newMatcher(text string) matcher {
	text = strings.TrimSpace(text)
	m := matcher{lower: strings.ToLower(text)}
	if i := slices.IndexFunc(States, func(s State) bool { return s.Title == m.lower || s.Name == m.lower }); i >= 0 {
		m.state = States[i].Name
	}
	m.pid, _ = strconv.Atoi(strings.TrimPrefix(m.lower, "pid "))
	if listing.IsPattern(text) {
		m.pattern = listing.Matcher(text)
	}
	return m
}

func (m matcher) name(name string) bool {
	return m.lower == "" || m.in(name) || m.pattern != nil && m.pattern(name)
}

func (m matcher) lock(l *Lock) bool {
	return m.name(l.Name) || l.hasKind(m.lower) || l.inState(m.state) ||
		slices.ContainsFunc(l.Holds, m.holder) || slices.ContainsFunc(l.Queue, m.waiter) || l.Record != nil && m.record(l.Record)
}

func (m matcher) holder(h holdfast.Holder) bool {
	return m.process(h.Host, h.PID) || m.in(h.Program) || m.in(h.Label) || h.Owner == m.lower || h.Fingerprint == m.lower
}

func (m matcher) waiter(w holdfast.Waiter) bool {
	return m.process(w.Host, w.PID) || m.in(w.Program) || m.in(w.Label) || w.Owner == m.lower
}

func (m matcher) record(r *admin.Record) bool {
	run := timeline.Current(*r)
	hasOutcome := r.Kind == "once" && !r.Removed && string(run.Outcome) == m.lower
	return m.in(r.Leader.Value) || m.process(r.Leader.Host, r.Leader.PID) || m.process(run.Host, run.PID) || hasOutcome
}

func (m matcher) process(host string, pid int) bool { return m.in(host) || pid != 0 && pid == m.pid }

func (m matcher) in(s string) bool { return strings.Contains(strings.ToLower(s), m.lower) }

// hasKind takes one of listing.Kinds. A job remains one while another client holds its lock.
func (l *Lock) hasKind(kind string) bool {
	return listing.Kind(l.Kind()) == kind || l.Record != nil && listing.Kind(l.Record.Kind) == kind
}
