// Package agent keeps leases for programs in other languages, and serves them over HTTP. It locks
// through the public API of package holdfast. clients/README.md explains the rules that keep a
// second holder out, and clients/openapi.yaml describes the requests.
package agent

import (
	"context"
	"maps"
	"slices"
	"strings"
	"sync"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/count"
	"github.com/holdfast-go/holdfast/internal/deadlock"
	"github.com/holdfast-go/holdfast/internal/enclosing"
	"github.com/holdfast-go/holdfast/internal/task"
)

const (
	maxLive  = 10_000
	busyFrom = 10_000 // remembered IDs
)

// Config configures an Agent.
type Config struct {
	// Locks returns the client that keeps the leases, or why it is not open yet. Closing the
	// client ends them all, so that must wait until [Agent.Leases] reports none.
	Locks func() (*holdfast.Client, error)

	// Warn tells the operator of a fault. It must not block.
	Warn func(text string)

	// OnBusy is called once, when 10,000 calls have ended within two minutes. It may be nil, and must not block.
	OnBusy func()

	Version string

	// Private means that the agent serves one program, whose exit it watches.
	Private bool

	// Warnings are about the store, for every caller.
	Warnings []string

	// IsDescendant reports whether the caller with this pid, which is connected from one local port
	// to another, descends from the agent's command. It may be nil.
	IsDescendant func(pid int, from, to uint16) bool
}

// An Agent has the calls of all its callers, by the IDs that they have drawn.
type Agent struct {
	config   Config
	underRun bool // a "holdfast run" has started the agent, and perhaps its callers

	accepting context.Context // ended by Stop
	stop      context.CancelFunc

	mu     sync.Mutex // guards the fields below; never held together with call.mu
	live   map[string]*call
	ended  *endedIDs
	onBusy func() // nil once it was called

	pollers     map[string]*poller // by the IDs of their callers
	descendants map[process]bool
}

// New returns an agent without leases.
func New(c Config) *Agent {
	a := &Agent{
		config: c, underRun: enclosing.Locks() != nil, live: make(map[string]*call), ended: newEndedIDs(),
		pollers: make(map[string]*poller), descendants: make(map[process]bool), onBusy: c.OnBusy,
	}
	a.accepting, a.stop = context.WithCancel(context.Background())
	return a
}

// Stop refuses new leases and ends all waits. The leases that were granted go on.
func (a *Agent) Stop() {
	a.stop()
	for _, c := range a.liveCalls() {
		c.cancel() // It ends only a wait.
		if c.spec.isAdoption() {
			c.expire() // Its timer may wait for a whole TTL.
		}
	}
}

// Accepting returns a context that Stop ends.
func (a *Agent) Accepting() context.Context { return a.accepting }

// Leases returns the number of calls that have not ended, and of those that a caller may rely on.
func (a *Agent) Leases() (live, promised int) {
	calls := a.liveCalls()
	return len(calls), count.Func(calls, (*call).isPromised)
}

// Outcomes returns the number of runs whose outcomes are being recorded. The agent must not exit
// meanwhile, or they could run again. [holdfast.Run.Report] limits that time.
func (a *Agent) Outcomes() int {
	return count.Func(a.liveCalls(), func(c *call) bool { return c.recording.Load() })
}

func (a *Agent) liveCalls() []*call {
	a.mu.Lock()
	defer a.mu.Unlock()
	return slices.Collect(maps.Values(a.live))
}

// A Lease describes a lease that a caller may rely on.
type Lease struct {
	OfDescendant  bool // see Config.IsDescendant
	ReleaseAtExit bool // its caller has asked for that
}

// Promised returns the leases that a caller may rely on.
func (a *Agent) Promised() (leases []Lease) {
	for _, c := range a.liveCalls() {
		if c.isPromised() {
			leases = append(leases, c.describe())
		}
	}
	return leases
}

// Release ends the calls that nobody may rely on, and the leases for which dead returns true.
// Their callers must be known to be dead, because it does not wait for the end of their promises.
func (a *Agent) Release(dead func(Lease) bool) {
	for _, c := range a.liveCalls() {
		c.mu.Lock()
		if !c.promised || dead(c.describe()) {
			c.endLocked(errStopping, report{Details: "the caller has exited"})
		}
		c.mu.Unlock()
	}
}

func (c *call) describe() Lease {
	return Lease{OfDescendant: c.origin.descendant, ReleaseAtExit: c.spec.ReleaseAtExit}
}

// Calls implements [deadlock.Agent.Calls].
func (a *Agent) Calls() (calls []deadlock.Call) {
	a.mu.Lock()
	defer a.mu.Unlock()
	for _, c := range a.live {
		call := deadlock.Call{
			Host: c.origin.host, PID: c.origin.pid, Program: c.origin.program, Label: c.spec.Label,
			Name: c.spec.Name, Kind: c.spec.Kind, Since: c.started.UnixMilli(),
		}
		if call.Kind == kindElection || call.Kind == kindOnce {
			call.Kind = kindMutex
		}
		call.Ticket = c.spec.Fair || call.Kind != kindMutex
		if task.IsClosed(c.decided) {
			if c.lease == nil {
				continue
			}
			call.Hold = c.lease.Fingerprint()
		}
		calls = append(calls, call)
	}
	return calls
}

// join returns the call with the given ID, and starts it if the ID is new.
func (a *Agent) join(id string, s spec, o origin) (*call, *problem) {
	a.mu.Lock()
	defer a.mu.Unlock()
	switch c, ended := a.live[id], a.ended.reason(id); {
	case c != nil && c.spec != s:
		return nil, invalid("the ID is in use with another body; draw a new ID for each acquisition")
	case c != nil:
		return c, nil
	case ended != nil:
		return nil, ended
	case a.accepting.Err() != nil:
		return nil, errStopping
	case len(a.live) >= maxLive:
		return nil, errFull
	}
	c := a.startCall(a.contextLocked(s, o), strings.Clone(id), s, o) // The ID would keep its request in memory.
	a.live[c.id] = c
	return c, nil
}

// contextLocked returns a context that carries the enclosing leases, so that the library finds
// deadlocks. A lease on the name itself is left out, or the call would count as reentrant. A call
// for permits never does, and its holders can wait for each other.
func (a *Agent) contextLocked(s spec, o origin) context.Context {
	ctx, cancel := context.WithCancel(context.Background())
	cancel() // Only the values are needed, and a lease forgets a context that has ended.
	for _, id := range o.within {
		outer := a.live[id]
		granted := outer != nil && task.IsClosed(outer.decided) && outer.lease != nil
		if granted && (outer.spec.Name != s.Name || s.Kind == kindPermit) {
			ctx = outer.lease.Bind(ctx)
		}
	}
	if a.underRun && o.host == "" {
		ctx = enclosing.WithCaller(ctx, o.pid)
	}
	return context.WithoutCancel(ctx)
}

// find returns the call with the given ID, or why there is none. With block set, an unknown ID
// cannot start a call later, as it would if a DELETE overtook its PUT.
func (a *Agent) find(id string, block bool) (*call, *problem) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if c := a.live[id]; c != nil {
		return c, nil
	}
	if p := a.ended.reason(id); p != nil {
		return nil, p
	}
	if block {
		a.ended.add(id, errUnknown)
	}
	return nil, errUnknown
}

// retire replaces a call by the reason for its end.
func (a *Agent) retire(id string, reason *problem) {
	a.mu.Lock()
	defer a.mu.Unlock()
	delete(a.live, id)
	if reason.Code != codeInvalid { // A bad request changes nothing.
		a.ended.add(id, reason)
	}
	if a.onBusy != nil && len(a.ended.all) >= busyFrom {
		a.onBusy()
		a.onBusy = nil
	}
}
