package quorum

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/store/quorum/internal/protocol"
)

// ErrNotNew means that InitOptions.NewQuorum was set, but a node has been in use. It is
// wrapped together with holdfast.ErrRefused.
var ErrNotNew = errors.New("the quorum is not new")

// initInterval is the time between queries while Init waits.
const initInterval = time.Second

// Init implements driver.Initializer. It acquires no lock.
func (s *Store) Init(ctx context.Context, o driver.InitOptions) error {
	if err := s.beginCall(); err != nil {
		return err
	}
	defer s.endCall()
	if o.NewQuorum {
		return s.admitNew(ctx)
	}
	if o.Progress == nil {
		o.Progress = func(driver.InitProgress) {}
	}
	return s.awaitAdmission(ctx, o.Progress)
}

// survey returns the status of all nodes, or an error if they are not independent.
func (s *Store) survey(ctx context.Context) ([]protocol.NodeStatus, error) {
	// Hide the deadline, or nodes would count as silent shortly before it.
	unbounded, cancel := context.WithCancel(context.WithoutCancel(ctx))
	defer cancel()
	defer context.AfterFunc(ctx, cancel)()
	statuses := s.monitor.queryStatus(unbounded, (*node).ping, waitForAll)
	switch {
	case s.isClosed():
		return nil, driver.ErrClosed
	case ctx.Err() != nil:
		return nil, unavailable("the nodes were not confirmed to vote")
	}
	return statuses, s.monitor.checkIndependent(statuses)
}

// awaitAdmission runs the admission until no usable node is in quarantine.
func (s *Store) awaitAdmission(ctx context.Context, report func(driver.InitProgress)) error {
	for {
		queried := time.Now()
		statuses, err := s.survey(ctx)
		if err != nil {
			return err
		}
		recheck, err := s.monitor.advanceAdmission(ctx, statuses, queried)
		switch {
		case err != nil:
			return err
		case !majorityUsable(statuses):
			return s.tooFewVoters(statuses)
		case !slices.ContainsFunc(statuses, inQuarantine):
			for i, x := range statuses {
				if err := fault(x); err != nil {
					report(driver.InitProgress{Warning: true, Message: fmt.Sprintf("%s was not prepared: %v", s.nodes[i].name, err)})
				}
			}
			return nil
		case recheck == 0:
			continue
		}
		report(s.quarantineProgress(statuses))
		if s.tasks.Sleep(ctx, min(recheck, initInterval)) != nil && !s.isClosed() {
			return unavailable("the quarantine of " + s.namesOf(statuses, inQuarantine) + " has not ended")
		}
	}
}

func (s *Store) quarantineProgress(statuses []protocol.NodeStatus) driver.InitProgress {
	var left time.Duration
	for i, x := range statuses {
		if inQuarantine(x) {
			left = max(left, protocol.QuarantineLeft(statuses, i, s.options.MaxTTL))
		}
	}
	return driver.InitProgress{Message: "waiting for the quarantine of " + s.namesOf(statuses, inQuarantine), Left: left}
}

// namesOf lists the nodes whose status matches.
func (s *Store) namesOf(statuses []protocol.NodeStatus, match func(protocol.NodeStatus) bool) string {
	var names []string
	for i, x := range statuses {
		if match(x) {
			names = append(names, s.nodes[i].name)
		}
	}
	return strings.Join(names, ", ")
}

var errRestarted = errors.New("restarted or lost its data meanwhile; try again")

// admitNew admits all nodes at once, provided that none has been in use.
//
// A node cannot grant a lock between the check and its admission: Admit acts only on a
// node that is still in quarantine, in the run that was checked. Nodes that an earlier
// or concurrent call admitted pass the check until their first grant.
func (s *Store) admitNew(ctx context.Context) error {
	// A node may vote and restart during the first survey, after the others have replied.
	// The second then finds that grant on the others.
	first, err := s.surveyUnused(ctx)
	if err != nil {
		return err
	}
	statuses, err := s.surveyUnused(ctx)
	if err != nil {
		return err
	}
	errs := make([]error, len(s.nodes))
	actions, _ := (&protocol.Admission{NoQuarantine: true}).Plan(statuses)
	for _, x := range actions {
		ctx, cancel := context.WithTimeout(ctx, s.nodeLimit().Duration)
		errs[x.Node] = s.nodes[x.Node].Admit(ctx, first[x.Node].Run, x.Floor)
		cancel()
	}
	if statuses, err = s.survey(ctx); err != nil {
		return err
	}
	for i, x := range statuses {
		if !inQuarantine(x) {
			errs[i] = fault(x) // nil if only the reply to Admit was lost
		} else if errs[i] == nil {
			errs[i] = errRestarted
		}
	}
	return s.requireAll(errs)
}

// surveyUnused is like survey, but fails unless every node is usable and unused.
func (s *Store) surveyUnused(ctx context.Context) ([]protocol.NodeStatus, error) {
	statuses, err := s.survey(ctx)
	if err != nil {
		return nil, err
	}
	if slices.ContainsFunc(statuses, wasUsed) {
		return nil, fmt.Errorf("%w: %w: there is a record of earlier use on %s", driver.ErrRefused, ErrNotNew, s.namesOf(statuses, wasUsed))
	}
	errs := make([]error, len(statuses))
	for i, x := range statuses {
		errs[i] = fault(x)
	}
	return statuses, s.requireAll(errs)
}

// requireAll returns an error if any node has one.
func (s *Store) requireAll(errs []error) error {
	if errors.Join(errs...) == nil {
		return nil
	}
	return s.nodesError(fmt.Sprintf("a new quorum needs all %d nodes", len(errs)), len(errs), errs)
}
