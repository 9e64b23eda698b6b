package snapshot

import (
	"cmp"
	"slices"
	"strings"
	"sync"
	"time"
	"unsafe"

	"github.com/holdfast-go/holdfast"
)

const (
	// historyBytes limits the ended holds of all locks together.
	historyBytes = 8 << 20

	// MaxSpans is the number of holds in a Timeline.
	MaxSpans = 50
)

// A Span is a hold and the time in which it was seen.
type Span struct {
	Holder   holdfast.Holder // as last seen
	Start    time.Time       // Holder.Since, or else when it was first seen
	LastSeen time.Time
	Ended    bool
}

// A Timeline has the latest holds of one lock, the newest first.
type Timeline struct {
	Since time.Time // holds that ended before this are unknown
	Spans []Span
	More  bool // there are earlier spans
}

// history keeps the current holds, and as many ended ones as fit into a number of bytes.
type history struct {
	mu      sync.Mutex
	since   time.Time
	current map[holdID]*Span
	ended   []*Span // the oldest first
	free    int     // bytes
}

type holdID struct {
	name, fingerprint string
	token             int64
}

func idOf(h holdfast.Holder) holdID { return holdID{h.Name, h.Fingerprint, h.Token} }

func newHistory(now time.Time, bytes int) *history { return &history{since: now, free: bytes} }

func newSpan(h holdfast.Holder, now time.Time) *Span {
	return &Span{Holder: h, Start: cmp.Or(h.Since, now), LastSeen: now}
}

// update records the holds that a read has found.
func (h *history) update(holders []holdfast.Holder, now time.Time) {
	h.mu.Lock()
	defer h.mu.Unlock()
	gone := h.current
	h.current = make(map[holdID]*Span, len(holders))
	for _, holder := range holders {
		id := idOf(holder)
		span := gone[id]
		if span == nil {
			span = newSpan(holder, now)
		}
		span.Holder, span.LastSeen = holder, now
		h.current[id] = span
		delete(gone, id)
	}
	for _, span := range gone {
		span.Ended = true
		for _, s := range span.strings() {
			*s = strings.Clone(*s) // it may be part of a large reply
		}
		h.ended, h.free = append(h.ended, span), h.free-span.size()
	}
	for h.free < 0 {
		oldest := h.ended[0]
		h.ended[0] = nil
		h.ended, h.free, h.since = h.ended[1:], h.free+oldest.size(), oldest.LastSeen
	}
}

func (s *Span) strings() [9]*string {
	h := &s.Holder
	return [...]*string{&h.Name, &h.Key, &h.Kind, &h.Owner, &h.Fingerprint, &h.Host, &h.Program, &h.Label, &h.Votes}
}

func (s *Span) size() int {
	n := int(unsafe.Sizeof(*s))
	for _, text := range s.strings() {
		n += len(*text)
	}
	return n
}

// timeline returns the holds of l, which need not be listed, and the earlier ones.
func (h *history) timeline(l *Lock) Timeline {
	h.mu.Lock()
	defer h.mu.Unlock()
	t := Timeline{Since: h.since}
	// A hold that was missing from one list has two spans, of which the later counts.
	seen := make(map[holdID]bool)
	add := func(s *Span) {
		if id := idOf(s.Holder); !seen[id] {
			seen[id], t.Spans = true, append(t.Spans, *s)
		}
	}
	for _, holder := range l.Holds {
		if s := h.current[idOf(holder)]; s != nil {
			add(s)
		} else {
			add(newSpan(holder, l.ReadAt))
		}
	}
	for _, s := range slices.Backward(h.ended) {
		if s.Holder.Name == l.Name {
			add(s)
		}
	}
	if len(t.Spans) > MaxSpans {
		t.Spans, t.More = t.Spans[:MaxSpans], true
	}
	slices.SortStableFunc(t.Spans, func(a, b Span) int { return b.Start.Compare(a.Start) })
	return t
}
