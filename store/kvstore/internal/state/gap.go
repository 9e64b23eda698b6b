package state

import (
	"slices"
	"time"
)

// A distant client needs a read and a write with no other write between them, and busy near clients
// never leave that much time. It cannot even say so, because that takes a write too. So a record that
// is written without a break gets a gap now and then: a pause for all but the clients that are starving.

const (
	// Gap leaves time for a few round trips across a continent.
	Gap = 750 * time.Millisecond

	// A rush consists of spans with at least spanWrites writes each.
	span       = 1500 * time.Millisecond
	spanWrites = 6
	maxSpans   = 4
)

// A Rush is a time of frequent writes.
type Rush struct {
	Term         // the present span
	Serial int64 `json:"serial"`          // of the record when that began
	Spans  int   `json:"spans,omitempty"` // the number before it
}

// inGap reports whether the pause is a gap. That for an overdue renewal is not rough.
func (tx *Tx) inGap() bool { return tx.Pause.Rough }

// PauseLeft returns the time for which a client must not add an entry.
func (tx *Tx) PauseLeft(starving bool) time.Duration {
	if starving && tx.inGap() {
		return 0
	}
	return tx.Left(tx.Pause)
}

// spansLeft returns the number of spans between the present one and a gap. There are none while a
// hold lasts, because its owner may be trying to release it, and Unlock has only three seconds.
func (tx *Tx) spansLeft() int {
	lasts := func(h Entry) bool { return !h.Resting && tx.Now.roughLatest().Sub(h.Since) > Gap }
	if slices.ContainsFunc(tx.Holds, lasts) {
		return 0
	}
	return maxSpans - 1 - tx.Rush.Spans
}

// UntilGap returns the time until the next gap, if the writes go on.
func (tx *Tx) UntilGap() (_ time.Duration, known bool) {
	if tx.inGap() {
		return 0, true
	}
	return max(tx.Left(tx.Rush.Term), 0) + time.Duration(tx.spansLeft())*span, tx.Rush.exists()
}

// updateRush starts the next span, or a gap, once the present span is over.
func (tx *Tx) updateRush() {
	if !tx.admitted || tx.Pause.exists() || !tx.over(tx.Rush.Term) {
		return
	}
	next := Rush{Term: tx.roughTerm(span), Serial: tx.Serial}
	switch {
	case !tx.Rush.exists(), tx.Serial-tx.Rush.Serial < spanWrites, tx.Left(tx.Rush.Term) < -Gap:
	case tx.spansLeft() > 0:
		next.Spans = tx.Rush.Spans + 1
	default:
		tx.Pause, next = tx.roughTerm(Gap), Rush{}
	}
	tx.Rush = next
}
