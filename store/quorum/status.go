package quorum

import (
	"context"
	"fmt"
	"slices"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/lockerr"
	"github.com/holdfast-go/holdfast/store/quorum/internal/protocol"
)

// A statusQuery reads the status of a node.
type statusQuery func(*node, context.Context) protocol.NodeStatus

// status reads the node's standing and remembers whether the node is fit to vote.
func (n *node) status(ctx context.Context) protocol.NodeStatus {
	standing, err := n.Standing(ctx)
	if err == nil {
		n.unfit.Store(&standing.Unfit)
	}
	return protocol.NodeStatus{Standing: standing, Err: err}
}

// ping is like status, but also checks that the node is able to store a lock.
func (n *node) ping(ctx context.Context) protocol.NodeStatus {
	x := n.status(ctx)
	if fault(x) == nil {
		x.WriteErr = n.Ping(ctx)
	}
	return x
}

// fault returns the reason that a node cannot be used. A quarantine is not a fault.
func fault(x protocol.NodeStatus) error {
	switch {
	case x.Err != nil:
		return x.Err
	case x.Unfit != "":
		return unfitError(x.Unfit)
	}
	return x.WriteErr
}

// inQuarantine reports whether only its quarantine keeps a node from voting.
func inQuarantine(x protocol.NodeStatus) bool { return fault(x) == nil && !x.Voting }

// wasUsed reports whether a node's record shows that it may have granted a lock.
func wasUsed(x protocol.NodeStatus) bool { return x.Err == nil && !x.New && !x.Unused }

func majorityVotes(statuses []protocol.NodeStatus) bool {
	return protocol.Most(statuses, protocol.NodeStatus.CanVote)
}

func majorityUsable(statuses []protocol.NodeStatus) bool {
	return protocol.Most(statuses, func(x protocol.NodeStatus) bool { return fault(x) == nil })
}

// looksNew reports whether the nodes may be a new deployment that only needs preparing.
func looksNew(statuses []protocol.NodeStatus) bool {
	return majorityUsable(statuses) && !slices.ContainsFunc(statuses, wasUsed)
}

// tooFewVoters returns an error that gives each node's reason for not voting.
func (s *Store) tooFewVoters(statuses []protocol.NodeStatus) error {
	errs := make([]error, len(statuses))
	for i, x := range statuses {
		switch {
		case !inQuarantine(x):
			errs[i] = fault(x)
		case x.Due.IsZero():
			errs[i] = fmt.Errorf("in quarantine for at least %v because it may have lost locks", s.options.MaxTTL)
		default:
			errs[i] = fmt.Errorf("in quarantine%s because it may have lost locks", untilSuffix(x.Due))
		}
		if inQuarantine(x) {
			errs[i] = lockerr.Matching(errs[i], driver.ErrQuarantine)
		}
	}
	err := s.noMajority("vote", errs)
	if looksNew(statuses) {
		err = fmt.Errorf("%w; to prepare a new deployment, run holdfast init", err)
	}
	return err
}

// checkIndependent returns an error if two nodes are the same server or share data,
// since one fault would then affect several votes.
func (s *Store) checkIndependent(statuses []protocol.NodeStatus) error {
	for i, x := range statuses {
		for j, y := range statuses[:i] {
			switch {
			case x.Err != nil || y.Err != nil:
			case x.Run != "" && x.Run == y.Run:
				return &dependentNodesError{
					cause:  fmt.Sprintf("%s and %s are the same server", s.nodes[j].name, s.nodes[i].name),
					remedy: "list each server once",
				}
			case x.Kin != "" && x.Kin == y.Kin:
				return &dependentNodesError{
					cause:  fmt.Sprintf("%s and %s replicate the same data", s.nodes[j].name, s.nodes[i].name),
					remedy: "use independent masters",
				}
			}
		}
	}
	return nil
}
