package output

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/duration"
	"github.com/holdfast-go/holdfast/internal/output/lockjson"
	"github.com/holdfast-go/holdfast/internal/output/who"
)

// Holder describes the holder of a lock in messages and in JSON.
type Holder struct {
	lockjson.Client
	noTTL bool // the hold never expires, as after a plain SET NX
}

// NewHolder converts hold for output.
func NewHolder(hold holdfast.Holder) *Holder {
	return &Holder{*lockjson.NewClient(hold), hold.Until.IsZero() && !hold.Session}
}

func newWaiter(w holdfast.Waiter) *Holder { return &Holder{Client: *lockjson.NewWaiter(w).Client} }

// Summary is like Identity, but includes the time of the acquire.
func (h *Holder) Summary() string { return h.process() + h.sinceSuffix() + h.programSuffix() }

// Identity names the holder's process and program.
func (h *Holder) Identity() string { return h.process() + h.programSuffix() }

func (h *Holder) process() string {
	text := cmp.Or(who.Process(h.Host, h.PID, verbatim), "client "+h.Owner)
	if h.Detached {
		return "a handle from " + text
	}
	return text
}

// what fills the column WHAT. It prefers the label, which the holder chose for display.
func (h *Holder) what() string {
	if h.Program == "" && h.Label == "" {
		return "client:" + h.Owner
	}
	return quoteField(cmp.Or(h.Label, h.Program))
}

// programSuffix goes last in a line, because a narrow terminal truncates the end.
func (h *Holder) programSuffix() string { return who.Program(h.Program, h.Label, verbatim) }

// verbatim leaves text to the Printer, which sanitizes whole lines.
func verbatim(text string) string { return text }

// silenceNote fills the column NOTE for the holds of one lock. It gives the longest silence.
func silenceNote(hs ...holdfast.Holder) string {
	silent := slices.DeleteFunc(slices.Clone(hs), func(h holdfast.Holder) bool { return h.SilentSince.IsZero() })
	if len(silent) == 0 {
		return ""
	}
	first := slices.MinFunc(silent, func(a, b holdfast.Holder) int { return a.SilentSince.Compare(b.SilentSince) })
	longest := duration.Brief(time.Since(first.SilentSince))
	if len(hs) == 1 {
		return "silent for " + longest
	}
	return fmt.Sprintf("%d silent for up to %s", len(silent), longest)
}

func (h *Holder) sinceSuffix() string {
	if h.Since.IsZero() {
		return ""
	}
	return " since " + formatTime(time.DateTime, h.Since, time.Now())
}
