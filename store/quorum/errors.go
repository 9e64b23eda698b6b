package quorum

import (
	"cmp"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/count"
	"github.com/holdfast-go/holdfast/internal/lockerr"
	"github.com/holdfast-go/holdfast/store/quorum/internal/protocol"
)

// unavailable returns an error that matches ErrUnavailable and the other kinds. It omits
// their texts, because every node may have replied.
func unavailable(text string, kinds ...error) error {
	return lockerr.Matching(errors.New(text), errors.Join(append(kinds, driver.ErrUnavailable)...))
}

// nodesError returns an error that appends each node's error to text. Nodes with the
// same error are listed together. It also matches ErrRefused or ErrFull if that cause
// alone leaves fewer nodes than needed, and ErrQuarantine if their quarantines keep enough nodes away.
func (s *Store) nodesError(text string, needed int, errs []error) error {
	var reasons []string
	var setting string
	names := map[string][]string{}
	for i, err := range errs {
		if err == nil {
			continue
		}
		reason := err.Error()
		setting = cmp.Or(setting, lockerr.SettingOf(err))
		if names[reason] == nil {
			reasons = append(reasons, reason)
		}
		names[reason] = append(names[reason], s.nodes[i].name)
	}
	for _, reason := range reasons {
		text += "; " + strings.Join(names[reason], ", ") + ": " + reason
	}
	var kinds []error
	switch spare := len(errs) - needed; {
	case count.Func(errs, lockerr.IsPermanentRefusal) > spare:
		kinds = []error{driver.ErrRefused}
	case count.Func(errs, func(err error) bool { return errors.Is(err, driver.ErrFull) }) > spare:
		kinds = []error{driver.ErrRefused, driver.ErrTemporary, driver.ErrFull}
	case count.Func(errs, lockerr.AsksForRetry) > 0:
		kinds = []error{driver.ErrTemporary}
	case count.Func(errs, isOtherFailure) <= spare && count.Func(errs, isQuarantine) > 0:
		kinds = []error{driver.ErrQuarantine}
	}
	return lockerr.WithSetting(unavailable(text, kinds...), setting)
}

func isQuarantine(err error) bool { return errors.Is(err, driver.ErrQuarantine) }

func isOtherFailure(err error) bool { return err != nil && !isQuarantine(err) }

// noMajority returns the ErrNoQuorum "N of M nodes must <verb>". The error is nil for a
// node that succeeded.
func (s *Store) noMajority(verb string, errs []error) error {
	majority := s.majority()
	err := s.nodesError(fmt.Sprintf("%v: %d of %d nodes must %s", holdfast.ErrNoQuorum, majority, len(s.nodes), verb), majority, errs)
	return lockerr.Matching(err, holdfast.ErrNoQuorum)
}

// driverError converts a protocol error to an error of the driver contract.
func (s *Store) driverError(err error) error {
	noQuorum, ok := errors.AsType[*protocol.NoQuorumError](err)
	if !ok {
		return err
	}
	errs := make([]error, len(noQuorum.Errs))
	for i, nodeErr := range noQuorum.Errs {
		switch {
		case isBusy(nodeErr):
			errs[i] = errors.New("voted for another owner") // only the holder may know the owner ID
		case errors.Is(nodeErr, driver.ErrKind), errors.Is(nodeErr, driver.ErrCorrupt):
			return fmt.Errorf("%s: %w", s.nodes[i].name, nodeErr)
		case nodeErr != protocol.ErrNotSent:
			errs[i] = nodeErr
		}
	}
	return s.noMajority("agree", errs)
}

// unfitError returns the refusal of a node whose configuration bars it from voting.
func unfitError(reason string) error { return lockerr.Matching(errors.New(reason), driver.ErrRefused) }

// timeoutError describes err, the failure of a node that did not reply to a proposal in time.
func timeoutError(err error, after, ttl time.Duration) error {
	text := fmt.Sprintf("no reply within %v", after.Round(time.Millisecond))
	if 4*after > ttl {
		text += fmt.Sprintf(" (the limit for a TTL of %v)", ttl)
	}
	return lockerr.Matching(errors.New(text), err)
}

// dependentNodesError means that two nodes are the same server or share data.
type dependentNodesError struct{ cause, remedy string }

func (e *dependentNodesError) Error() string {
	return driver.ErrRefused.Error() + ": " + e.cause + "; " + e.remedy
}

func (*dependentNodesError) Unwrap() error { return driver.ErrRefused }
