package quorum

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/count"
	"github.com/holdfast-go/holdfast/store/quorum/internal/protocol"
)

// Diagnose implements driver.Store. It returns the findings for the quorum as a
// whole, followed by those for each node.
func (s *Store) Diagnose(ctx context.Context) ([]driver.Finding, error) {
	if err := s.beginCall(); err != nil {
		return nil, err
	}
	defer s.endCall()
	bounded, cancel := context.WithTimeout(ctx, s.nodeLimit().Duration+diagnoseTime)
	defer cancel()
	_ = s.monitor.check(bounded, (*node).status) // sets the end of each quarantine; failures show in the findings
	// A silent node must leave time for the test lock that follows.
	grace := min(diagnoseTime, time.Until(s.deadline(bounded))/2)
	reports, errs := queryWithGrace(bounded, s, grace, diagnoseNode)
	statuses := make([]protocol.NodeStatus, len(s.nodes))
	var found []driver.Finding
	for i, n := range s.nodes {
		statuses[i] = protocol.NodeStatus{Standing: reports[i].standing, Err: errs[i]}
		for _, f := range s.nodeFindings(n, statuses[i], reports[i].findings) {
			f.Node = n.name
			found = append(found, f)
		}
	}
	return append([]driver.Finding{s.votesFinding(statuses), s.clocksFinding(reports, errs), s.sharedFateFinding(statuses)}, found...), nil
}

// nodeReport is the result of diagnosing one node.
type nodeReport struct {
	standing    driver.Standing
	findings    []driver.Finding
	offset      time.Duration // the node's clock minus the local clock
	uncertainty time.Duration // maximum error of offset
}

func diagnoseNode(ctx context.Context, n *node) (r nodeReport, err error) {
	if _, err := n.Standing(ctx); err != nil { // connect first, to keep the dial out of the timing
		return r, err
	}
	sent := time.Now()
	if r.standing, err = n.Standing(ctx); err != nil {
		return r, err
	}
	r.uncertainty = time.Since(sent) / 2
	r.offset = r.standing.Clock.Sub(sent.Add(r.uncertainty).Round(0)) // Round(0) selects the wall clock
	r.findings, err = n.Diagnose(ctx)
	if err != nil {
		r.findings = []driver.Finding{{Check: "settings", Severity: driver.Unchecked, Found: "cannot check the node's settings: " + oneLine(err)}}
	}
	return r, nil
}

// diagnoseTime is added to the limit of the nodes, whose diagnosis takes many requests.
const diagnoseTime = 2 * time.Second

// nodeFindings adds the vote check to a node's own findings. It also rewrites those
// that assume a lone server's defenses against a loss of data.
func (s *Store) nodeFindings(n *node, x protocol.NodeStatus, found []driver.Finding) []driver.Finding {
	// A promoted replica counts as a restarted node, so it need not confirm locks.
	// The quorum chooses the tokens, and has its quarantine in place of a pause.
	found = slices.DeleteFunc(found, func(f driver.Finding) bool {
		return f.Check == "confirmation" || f.Check == "tokens" || f.Check == "restart-pause"
	})
	for i, f := range found {
		switch {
		case f.Severity < driver.Warning:
		case f.Check == "eviction":
			found[i].Risk = "A node with a policy that evicts keys does not vote."
		case f.Check == "persistence" && !s.options.NoQuarantine:
			found[i].Risk = fmt.Sprintf("A restart erases the node's locks. No second holder can start: the node does not vote for %v, and renewals then restore the locks that are still held.", s.options.MaxTTL)
		case f.Check == "persistence", f.Check == "flushes", f.Check == "replica":
			found[i].Risk = "The node can lose its locks. If that leaves a holder without a majority, its lease ends."
			if s.options.NoQuarantine {
				found[i].Risk += " Until the holder notices, a second client may hold the same lock."
			}
		}
	}
	f := driver.Finding{Check: "vote", Severity: driver.Fine, Found: "the node votes"}
	switch {
	case errors.Is(x.Err, driver.ErrRefused), errors.Is(x.Err, driver.ErrCorrupt), errors.Is(x.Err, driver.ErrKind):
		f.Severity, f.Found = driver.Warning, "the node cannot vote: "+oneLine(x.Err)
		f.Risk = "The node does not count toward a majority."
	case errors.Is(x.Err, protocol.ErrPending), errors.Is(x.Err, context.DeadlineExceeded), errors.Is(x.Err, os.ErrDeadlineExceeded):
		f.Severity, f.Found = driver.Warning, "the node is slow or unreachable: "+oneLine(x.Err)
		f.Risk = "A node that does not reply in time does not count toward a majority."
		f.Remedy = "Check that the node is up and reachable, and that neither its machine nor this one is overloaded."
	case x.Err != nil:
		f.Severity, f.Found = driver.Warning, "the node is unreachable: "+oneLine(x.Err)
		f.Risk = "The node does not count toward a majority."
		f.Remedy = "Check that the node is up and reachable."
	case x.Unfit != "":
		f.Severity, f.Found = driver.Warning, "the node cannot vote: "+x.Unfit
		f.Risk, f.Remedy = "The node does not count toward a majority.", "Fix the node's configuration. Clients recheck it every few seconds."
	case !x.Voting:
		f.Severity, f.Found = driver.Warning, "the node is in quarantine"+untilSuffix(x.Due)+" because it may have lost locks"
		f.Risk = "The node does not vote until its quarantine ends."
		f.Remedy = "Run holdfast init, which waits for the quarantine to end. Restart no other node until then."
	}
	return append(found, f)
}

func untilSuffix(due time.Time) string {
	if due.IsZero() {
		return ""
	}
	return " until " + due.UTC().Format("15:04:05 MST")
}

// oneLine returns the text of err on a single line.
func oneLine(err error) string { return strings.Join(strings.Fields(err.Error()), " ") }

// votesFinding reports how many nodes vote, and warns if no further node may fail.
func (s *Store) votesFinding(statuses []protocol.NodeStatus) driver.Finding {
	votes := count.Func(statuses, protocol.NodeStatus.CanVote)
	spare := votes - protocol.Majority(len(statuses))
	f := driver.Finding{Check: "votes", Severity: driver.Fine, Found: fmt.Sprintf("%d of %d nodes vote", votes, len(statuses))}
	switch {
	case spare < 0 && looksNew(statuses):
		f.Severity, f.Risk = driver.Critical, "No lock can be acquired."
		f.Remedy = "Run holdfast init. If the nodes are new and no lock is held, --new-quorum skips the wait."
	case spare < 0:
		f.Severity, f.Risk = driver.Critical, "No lock can be acquired, and held locks may expire at their deadlines."
		f.Remedy = "Restore the nodes that do not vote."
	case spare == 0:
		f.Severity, f.Risk = driver.Warning, "If one more node fails, no lock can be acquired or renewed."
		f.Remedy = "Restore the nodes that do not vote."
	}
	return f
}

// maxClockSkew is the largest difference between node clocks that causes no warning. A
// constant difference is harmless because TTLs are durations, but a wrong clock is
// likely to be stepped eventually.
const maxClockSkew = time.Second

// clocksFinding compares the nodes' clocks pairwise and lists their offsets from the
// first reachable node.
func (s *Store) clocksFinding(reports []nodeReport, errs []error) driver.Finding {
	var widest time.Duration
	var pair string
	var offsets []string
	first := -1
	for i, x := range reports {
		switch {
		case errs[i] != nil:
			continue
		case first < 0:
			first = i
		default:
			d, uncertainty := x.offset-reports[first].offset, x.uncertainty+reports[first].uncertainty
			offsets = append(offsets, fmt.Sprintf("%s %+.3fs (±%.3f)", s.nodes[i].name, d.Seconds(), uncertainty.Seconds()))
		}
		for j, y := range reports[:i] {
			if errs[j] != nil {
				continue
			}
			if d := (x.offset - y.offset).Abs() - x.uncertainty - y.uncertainty; d > widest {
				widest, pair = d, s.nodes[j].name+" and "+s.nodes[i].name
			}
		}
	}
	if len(offsets) == 0 {
		return driver.Finding{Check: "clocks", Severity: driver.Unchecked, Found: "cannot compare clocks: fewer than two nodes replied"}
	}
	details := fmt.Sprintf("; relative to %s: %s", s.nodes[first].name, strings.Join(offsets, ", "))
	if widest <= maxClockSkew {
		return driver.Finding{Check: "clocks", Severity: driver.Fine, Found: "the nodes' clocks agree" + details}
	}
	return driver.Finding{
		Check: "clocks", Severity: driver.Warning, Found: fmt.Sprintf("the clocks of %s are %v apart", pair, widest.Round(time.Millisecond)) + details,
		Risk:   "When a node's clock is stepped, its holds expire early or late by the same amount. If that leaves a holder without a majority, a second holder can start.",
		Remedy: "Synchronize all nodes with NTP, configured to slew the clock instead of stepping it.",
	}
}

// sharedFateFinding looks for nodes that would fail together.
func (s *Store) sharedFateFinding(statuses []protocol.NodeStatus) driver.Finding {
	f := driver.Finding{Check: "shared-fate", Severity: driver.Fine, Found: "no two nodes are known to share a machine or data"}
	if err, ok := errors.AsType[*dependentNodesError](s.checkIndependent(statuses)); ok {
		f.Severity, f.Found = driver.Critical, err.cause
		f.Risk, f.Remedy = "No lock can be acquired.", "Use independent masters, and list each one once."
		return f
	}
	machines := map[string][]string{}
	for _, n := range s.nodes {
		if host, _, err := net.SplitHostPort(n.name); err == nil {
			machines[host] = append(machines[host], n.name)
		}
	}
	var shared []string
	for _, n := range s.nodes {
		host, _, _ := net.SplitHostPort(n.name)
		if on := machines[host]; len(on) > 1 && on[0] == n.name {
			shared = append(shared, joinWithAnd(on)+" run on one machine")
		}
	}
	if len(shared) > 0 {
		f.Severity, f.Found = driver.Warning, strings.Join(shared, "; ")
		f.Risk, f.Remedy = "A single fault stops all of these nodes.", "Give each node its own machine, disk and power supply."
	}
	return f
}

// joinWithAnd formats two or more names as "a, b and c".
func joinWithAnd(names []string) string {
	last := len(names) - 1
	return strings.Join(names[:last], ", ") + " and " + names[last]
}
