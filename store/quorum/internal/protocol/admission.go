package protocol

import (
	"slices"
	"time"

	"github.com/holdfast-go/holdfast/driver"
)

// Admission ends the quarantine of nodes that may have lost votes in a restart. The
// nodes store the progress, so several clients may run it at once, and one may finish
// what another started. An Admission is not safe for concurrent use.
//
// A node may vote again when both of these are certain:
//   - Every hold that it may have voted for has ended. The node waits for MaxTTL,
//     measured by the clocks of the other nodes.
//   - No token that it may have voted for will be granted again. The node gets the
//     greatest token of enough other nodes that every grant reached one of them.
type Admission struct {
	MaxTTL       time.Duration
	NoQuarantine bool            // admit at once: the nodes are durable, or no lock is held yet
	elapsed      map[string]bool // run IDs whose quarantine had elapsed at the previous Plan
}

// NodeStatus is a node's reply to a Standing request.
type NodeStatus struct {
	driver.Standing
	Err      error // the request failed
	WriteErr error // why the node cannot write, if that is known
}

// CanVote reports whether the node is reachable, and allowed and able to vote.
func (s NodeStatus) CanVote() bool {
	return s.Err == nil && s.WriteErr == nil && s.Voting && s.Unfit == ""
}

// Action is an Admit or Quarantine request to send to a node.
type Action struct {
	Node  int
	Run   string
	Admit bool
	Floor int64     // for Admit
	Due   time.Time // for Quarantine
}

// UnfitInterval is the time between checks of a node whose configuration bars it from voting.
const UnfitInterval = 10 * time.Second

// Plan returns the actions to take and the delay before the nodes should be queried
// again. The delay is -1 if no further query is needed.
func (a *Admission) Plan(statuses []NodeStatus) (actions []Action, recheck time.Duration) {
	recheck = -1
	elapsed := map[string]bool{}
	recheckWithin := func(d time.Duration) {
		if recheck < 0 || d < recheck {
			recheck = d
		}
	}
	for i, s := range statuses {
		if s.Unfit != "" {
			recheckWithin(UnfitInterval)
		}
		if s.Err != nil || s.Voting || s.Unfit != "" {
			continue
		}
		early, late, ok := medianClock(statuses, i)
		if !ok {
			early = s.Clock
		}
		floor, known := a.floor(statuses, i, early)
		switch {
		case a.NoQuarantine:
			actions = append(actions, Action{Node: i, Run: s.Run, Admit: true, Floor: floor})
		case !ok:
			recheckWithin(a.MaxTTL / 10)
		case s.Due.IsZero():
			actions = append(actions, Action{Node: i, Run: s.Run, Due: late.Add(quarantineLength(a.MaxTTL))})
			recheckWithin(quarantineLength(a.MaxTTL))
		case early.Before(s.Due):
			recheckWithin(s.Due.Sub(early))
		case !a.elapsed[s.Run]:
			// Query again: only marks read after the wait cover every granted token.
			elapsed[s.Run] = true
			recheckWithin(0)
		case known:
			actions = append(actions, Action{Node: i, Run: s.Run, Admit: true, Floor: floor})
		default:
			elapsed[s.Run] = true
			recheckWithin(a.MaxTTL / 10)
		}
	}
	a.elapsed = elapsed
	return actions, recheck
}

// quarantineLength adds an allowance for clock drift to maxTTL.
func quarantineLength(maxTTL time.Duration) time.Duration { return maxTTL + maxTTL/10 }

// QuarantineLeft estimates the time until the quarantine of node i is due to end.
func QuarantineLeft(statuses []NodeStatus, i int, maxTTL time.Duration) time.Duration {
	now, _, ok := medianClock(statuses, i)
	if !ok || statuses[i].Due.IsZero() {
		return quarantineLength(maxTTL)
	}
	return max(0, statuses[i].Due.Sub(now))
}

// medianClock returns the median of the nodes' clocks. It excludes one node, whose
// clock may have been changed while it was down. For an even count, early and late are
// the two middle values. The end of a quarantine is set by late and checked against
// early.
func medianClock(statuses []NodeStatus, except int) (early, late time.Time, ok bool) {
	var all []time.Time
	for i, s := range statuses {
		if i != except && s.Err == nil {
			all = append(all, s.Clock)
		}
	}
	if len(all) == 0 {
		return early, late, false
	}
	slices.SortFunc(all, time.Time.Compare)
	return all[(len(all)-1)/2], all[len(all)/2], true
}

// MaxClockLead is how far a client's clock may be ahead of the nodes' clocks. Within
// this limit, tokens keep increasing even if a majority loses its data.
const MaxClockLead = time.Hour

// floor returns an upper bound on the tokens that node i may have voted for, and
// whether the bound may be used yet. A majority granted each token, so the greatest
// mark of enough voting nodes is such a bound.
//
// With too few voting nodes, tokens continue from the clock, as on a single server.
// That bound may be used at once if the missing nodes are in quarantine too, and after
// another MaxTTL if they are unreachable. It includes MaxClockLead, because the lost
// tokens may have come from a client whose clock was ahead.
func (a *Admission) floor(statuses []NodeStatus, i int, now time.Time) (floor int64, ok bool) {
	voting, unreachable := 0, 0
	for j, s := range statuses {
		switch {
		case s.Err != nil:
			unreachable++
		case j == i || !s.Voting:
			floor = max(floor, s.Mark)
		default:
			voting++
			floor = max(floor, s.Mark)
		}
	}
	enough := len(statuses) - len(statuses)/2 // this many nodes overlap every majority
	if voting >= enough {
		return floor, true
	}
	return max(floor, now.Add(MaxClockLead).UnixMicro()), voting+unreachable < enough || !now.Before(statuses[i].Due.Add(a.MaxTTL))
}
