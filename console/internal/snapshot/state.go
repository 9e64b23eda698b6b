package snapshot

import (
	"cmp"
	"slices"

	"github.com/holdfast-go/holdfast"
)

// A State is a property by which locks can be selected. A lock may have several.
type State struct {
	Name  string // in URLs
	Title string
	has   func(*Lock) bool
}

// problems are ordered by urgency.
var problems = []State{
	{"deadlock", "deadlock", func(l *Lock) bool { return l.Deadlocked }},
	{"overdue", "overdue", func(l *Lock) bool { return l.Job != nil && l.Job.Overdue }},
	{"failed", "failed", func(l *Lock) bool { return l.Job != nil && l.Job.Failed }},
	{"abandoned", "no live replica", func(l *Lock) bool { return l.Job != nil && l.Job.Group.IsAbandoned() }},
	{"unserved", "unserved shards", (*Lock).LongUnserved},
	{"silent", "silent holder", func(l *Lock) bool { return !l.SilentSince().IsZero() }},
	{"blocking", "blocks callers", func(l *Lock) bool { return !l.BlockingSince.IsZero() }},
	{"long-wait", "long wait", func(l *Lock) bool { return !l.LongWaitSince.IsZero() }},
}

// States are all states, in the order of the menu.
var States = slices.Concat([]State{{"problem", "any problem", (*Lock).HasProblem}}, problems, []State{
	{"paused", "paused", func(l *Lock) bool { return l.Job != nil && l.Job.InState("paused") }},
	{"waiting", "waiting tick", func(l *Lock) bool { return l.Job != nil && l.Job.InState("waiting") }},
	{"removed", "removed", func(l *Lock) bool { return l.Job != nil && l.Job.Removed }},
	{"waiters", "with waiters", (*Lock).MayHaveWaiters},
	{"held", "held", anyHold(func(h holdfast.Holder) bool { return !h.Resting })},
	{"resting", "resting", anyHold(func(h holdfast.Holder) bool { return h.Resting })},
	{"revoked", "revoked", anyHold(func(h holdfast.Holder) bool { return h.Revoked })},
	{"detached", "detached", anyHold(func(h holdfast.Holder) bool { return h.Detached })},
	{"foreign", "foreign", anyHold(func(h holdfast.Holder) bool { return h.Foreign })},
})

func anyHold(match func(holdfast.Holder) bool) func(*Lock) bool {
	return func(l *Lock) bool { return slices.ContainsFunc(l.Holds, match) }
}

func stateNames() (names []string) {
	for _, s := range States {
		names = append(names, s.Name)
	}
	return names
}

func (l *Lock) inState(name string) bool {
	return slices.ContainsFunc(States, func(s State) bool { return s.Name == name && s.has(l) })
}

// HasProblem reports whether the lock needs an operator's attention.
func (l *Lock) HasProblem() bool { return l.rank() < len(problems) }

// rank returns the index of the lock's first problem, or else len(problems).
func (l *Lock) rank() (i int) {
	for i < len(problems) && !problems[i].has(l) {
		i++
	}
	return i
}

func byProblem(a, b *Lock) int {
	return cmp.Or(cmp.Compare(a.rank(), b.rank()), a.BlockingSince.Compare(b.BlockingSince), a.LongWaitSince.Compare(b.LongWaitSince))
}
