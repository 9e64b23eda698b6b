package cron

import (
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/output"
)

// A history is what has happened in a fleet. Its times are those of timers and of the store.
type history struct {
	mu     sync.Mutex
	runs   []*pastRun
	events []pastEvent
	alerts []pastAlert
	lines  []string // all of it, for the report of a failure
}

type pastRun struct {
	Start
	attempt           int
	begin, end        time.Time
	succeeded, killed bool
}

type pastEvent struct {
	output.Event
	at time.Time
}

type pastAlert struct {
	holdfast.RunInfo
	name string
	at   time.Time
}

// lastTick returns the last of the ticks that the report stands for.
func (a pastAlert) lastTick() time.Time {
	_, rest, _ := strings.Cut(a.Details, "all ticks up to ")
	text, _, _ := strings.Cut(rest, ";")
	if last, err := time.Parse(time.RFC3339, text); err == nil {
		return last
	}
	return a.Tick
}

// add calls change, and keeps a line about it.
func (h *history) add(change func(), format string, args ...any) {
	h.mu.Lock()
	defer h.mu.Unlock()
	change()
	h.lines = append(h.lines, time.Now().UTC().Format("15:04:05.0 ")+fmt.Sprintf(format, args...))
}

func (h *history) addRun(s Start, attempt int) (ended func(succeeded, killed bool)) {
	run := &pastRun{Start: s, attempt: attempt, begin: time.Now()}
	what := fmt.Sprintf("%s %s attempt %d, manual %v", s.Job.Name, s.Tick.Time.Format("15:04"), attempt, s.Manual)
	h.add(func() { h.runs = append(h.runs, run) }, "began: %s", what)
	return func(succeeded, killed bool) {
		h.add(func() { run.end, run.succeeded, run.killed = time.Now(), succeeded, killed }, "ended: %s, succeeded %v", what, succeeded)
	}
}

func (h *history) addEvent(r *replica, e output.Event) {
	h.add(func() { h.events = append(h.events, pastEvent{e, time.Now()}) }, "%p %s: %s %s %s", r, e.Event, e.Name, e.Tick.Format("15:04"), e.Message)
}

func (h *history) addAlert(name string, run holdfast.RunInfo) {
	h.add(func() { h.alerts = append(h.alerts, pastAlert{run, name, time.Now()}) }, "hook: %s %s %s %s", name, run.Tick.Format("15:04"), run.Outcome, run.Details)
}

// The methods below need h.mu.

// attempts returns the runs of a tick that a daemon has started.
func (h *history) attempts(name string, tick time.Time) []*pastRun {
	return slices.DeleteFunc(slices.Clone(h.runs), func(r *pastRun) bool { return r.Job.Name != name || r.Manual || !r.Tick.Time.Equal(tick) })
}

// logged returns when a tick first had one of the events, which are separated by spaces.
func (h *history) logged(name string, tick time.Time, events string) (at time.Time, found bool) {
	for _, e := range h.events {
		covers := e.Tick.Equal(tick) || e.Tick.Before(tick) && !e.LastTick.Before(tick)
		if e.Name == name && covers && strings.Contains(events, e.Event.Event) {
			return e.at, true
		}
	}
	return time.Time{}, false
}
