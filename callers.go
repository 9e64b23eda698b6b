package holdfast

import (
	"context"
	"slices"
	"strings"
	"time"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/deadlock"
	"github.com/holdfast-go/holdfast/internal/ownerid"
)

// agentSuffix ends the program name of a client that serves several processes.
const agentSuffix = " agent"

// agentCalls returns those of the client's own calls that it records.
func (c *Client) agentCalls() []deadlock.Call {
	calls := c.agent.Calls()
	if c.isProxy() {
		return hiddenWaits(calls)
	}
	return calls
}

// hiddenWaits returns those of one client's calls that wait for its own mutexes without a ticket.
func hiddenWaits(calls []deadlock.Call) []deadlock.Call {
	held := map[string]bool{}
	for _, c := range calls {
		if c.Hold != "" && c.Kind == "mutex" {
			held[c.Name] = true
		}
	}
	return slices.DeleteFunc(calls, func(c deadlock.Call) bool { return c.Hold != "" || c.Ticket || !held[c.Name] })
}

// A callerFinder looks up the callers of agents. That only refines a description, so it ignores
// errors, and all its requests share one Options.Timeout.
type callerFinder struct {
	client *Client
	until  time.Time
	calls  map[string][]deadlock.Call // by the agent's short ID
}

func (c *Client) newCallerFinder() *callerFinder {
	return &callerFinder{c, time.Now().Add(c.opts.Timeout), map[string][]deadlock.Call{}}
}

// addOwnCalls spares a request, and also knows the calls that have no room in the client's record.
func (f *callerFinder) addOwnCalls() {
	if c := f.client; c.agent.Calls != nil {
		f.calls[c.id[:8]] = c.agentCalls()
	}
}

// callsOf returns the calls of a client, oldest first, if it serves several processes.
func (f *callerFinder) callsOf(ctx context.Context, owner, program string) []deadlock.Call {
	if !strings.HasSuffix(program, agentSuffix) {
		return nil
	}
	return f.read(ctx, owner)
}

func (f *callerFinder) read(ctx context.Context, owner string) []deadlock.Call {
	calls, known := f.calls[owner]
	if !known && f.client.waits != nil {
		ctx, cancel := context.WithDeadline(ctx, f.until)
		defer cancel()
		calls = f.client.waits.Calls(ctx, owner)
		f.calls[owner] = calls
	}
	return calls
}

func waitsFor(name string, calls []deadlock.Call) []deadlock.Call {
	return slices.DeleteFunc(slices.Clone(calls), func(c deadlock.Call) bool { return c.Hold != "" || c.Name != name })
}

// waitsBehind returns the calls that wait for h inside its own client, of which the store knows nothing.
func (f *callerFinder) waitsBehind(ctx context.Context, h driver.Holding) []deadlock.Call {
	recordsCalls := ownerid.IsOfAgent(h.Owner) || strings.HasSuffix(h.Client.Program, agentSuffix) // Holds that v0.5.0 stored show only the latter.
	if h.Kind != driver.Mutex || !recordsCalls {
		return nil
	}
	return slices.DeleteFunc(waitsFor(h.Name, f.read(ctx, ownerid.Short(h.Owner))), func(c deadlock.Call) bool { return c.Ticket })
}

// withCallers returns the holders, and replaces the agents among them by their callers.
func (c *Client) withCallers(ctx context.Context, holds []driver.Holding) []Holder {
	f, holders := c.newCallerFinder(), newHolders(holds)
	for i := range holders {
		h := &holders[i]
		if h.Waiters >= 0 {
			h.Waiters += len(f.waitsBehind(ctx, holds[i]))
		}
		deadlock.HolderOf(f.callsOf(ctx, h.Owner, h.Program), h.Fingerprint).Describe(&h.Host, &h.PID, &h.Program, &h.Label)
	}
	return holders
}

// withWaitingCallers replaces the agents among waiters by their callers, and adds the callers that
// wait for their own agent's hold.
func (c *Client) withWaitingCallers(ctx context.Context, name string, waiters []Waiter) []Waiter {
	f := c.newCallerFinder()
	var behind []Waiter
	holds, _ := c.inspect(ctx, name)
	for _, hold := range holds {
		h := newHolder(hold)
		for _, call := range f.waitsBehind(ctx, hold) {
			w := Waiter{Kind: call.Kind, Owner: h.Owner, Host: h.Host, Program: h.Program, PID: h.PID, Label: h.Label, Since: time.UnixMilli(call.Since)}
			call.Describe(&w.Host, &w.PID, &w.Program, &w.Label)
			behind = append(behind, w)
		}
	}
	unmatched := map[string][]deadlock.Call{}
	for i := range waiters {
		w := &waiters[i]
		calls, known := unmatched[w.Owner]
		if !known {
			calls = waitsFor(name, f.callsOf(ctx, w.Owner, w.Program))
			if slices.ContainsFunc(behind, func(b Waiter) bool { return b.Owner == w.Owner }) {
				calls = slices.DeleteFunc(calls, func(c deadlock.Call) bool { return !c.Ticket })
			}
		}
		if j := slices.IndexFunc(calls, func(c deadlock.Call) bool { return c.Kind == w.Kind }); j >= 0 {
			calls[j].Describe(&w.Host, &w.PID, &w.Program, &w.Label)
			calls = slices.Delete(calls, j, j+1)
		}
		unmatched[w.Owner] = calls
	}
	return append(waiters, behind...)
}

// withDeadlockedCallers replaces the agents among the members by their callers.
func (f *callerFinder) withDeadlockedCallers(ctx context.Context, d Deadlock) Deadlock {
	for i := range d.Members {
		m := &d.Members[i]
		deadlock.HolderOf(f.callsOf(ctx, m.Owner, m.Program), m.Fingerprint).Describe(&m.Host, &m.PID, &m.Program, &m.Label)
	}
	return d
}
