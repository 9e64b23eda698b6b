package quorum

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/store/quorum/internal/protocol"
)

// majorityError means that too few nodes agreed. It matches ErrUnavailable because a
// retry can succeed, but omits that error's text because every node may have replied.
type majorityError struct{ reasons string }

func (e *majorityError) Error() string { return holdfast.ErrNoQuorum.Error() + ": " + e.reasons }

func (*majorityError) Is(target error) bool {
	return target == holdfast.ErrNoQuorum || target == driver.ErrUnavailable
}

// noMajority returns the error "N of M nodes must <verb>" with each node's reason for
// failing. The reason is "" for a node that succeeded. Nodes with the same reason are
// listed together.
func (s *Store) noMajority(verb string, reasons []string) error {
	text := fmt.Sprintf("%d of %d nodes must %s", len(s.nodes)/2+1, len(s.nodes), verb)
	for i, reason := range reasons {
		if reason == "" || slices.Contains(reasons[:i], reason) {
			continue
		}
		var names []string
		for j, other := range reasons {
			if other == reason {
				names = append(names, s.nodes[j].name)
			}
		}
		text += "; " + strings.Join(names, ", ") + ": " + reason
	}
	return &majorityError{text}
}

// driverError converts a protocol error to an error of the driver contract.
func (s *Store) driverError(err error) error {
	noQuorum, ok := errors.AsType[*protocol.NoQuorumError](err)
	if !ok {
		return err
	}
	reasons := make([]string, len(noQuorum.Errs))
	for i, nodeErr := range noQuorum.Errs {
		var busy *driver.Busy
		switch {
		case errors.As(nodeErr, &busy):
			reasons[i] = "held by another owner" // only the holder may know the owner ID
		case errors.Is(nodeErr, driver.ErrKind), errors.Is(nodeErr, driver.ErrCorrupt):
			return fmt.Errorf("%s: %w", s.nodes[i].name, nodeErr)
		case nodeErr != nil && nodeErr != protocol.ErrNotSent:
			reasons[i] = nodeErr.Error()
		}
	}
	return s.noMajority("agree", reasons)
}

// timeoutError means that a node did not reply to a proposal in time.
type timeoutError struct {
	after, ttl time.Duration
	err        error
}

func (e *timeoutError) Unwrap() error { return e.err }

func (e *timeoutError) Error() string {
	s := fmt.Sprintf("no reply within %v", e.after.Round(time.Millisecond))
	if 4*e.after > e.ttl {
		s += fmt.Sprintf(" (the limit for a TTL of %v)", e.ttl)
	}
	return s
}

// dependentNodesError means that two nodes are the same server or share data.
type dependentNodesError struct{ cause, remedy string }

func (e *dependentNodesError) Error() string {
	return driver.ErrRefused.Error() + ": " + e.cause + "; " + e.remedy
}

func (*dependentNodesError) Unwrap() error { return driver.ErrRefused }
