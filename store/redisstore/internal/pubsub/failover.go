package pubsub

import (
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/holdfast-go/holdfast/driver"
)

var errMasterChanged = fmt.Errorf("%w: Redis master changed", driver.ErrUnavailable)

// MasterChanged moves the subscriptions to a new master.
func (s *Subscriber) MasterChanged() {
	if s.transport.IsCluster() {
		s.Reroute()
		return
	}
	s.mu.Lock()
	conns := slices.Collect(maps.Values(s.conns))
	s.mu.Unlock()
	for _, c := range conns { // They lead to a former master.
		c.fail(errMasterChanged, anyTopic)
		_ = c.pubsub.Close() // the reader then discards c
	}
}

// Reroute schedules a check that each topic is on the right cluster node. A master that
// is replaced while it is unresponsive does not notify its subscribers.
func (s *Subscriber) Reroute() {
	s.mu.Lock()
	defer s.mu.Unlock()
	if !s.started || s.rerouteScheduled {
		return
	}
	s.rerouteScheduled = true
	time.AfterFunc(checkInterval, func() {
		s.mu.Lock()
		s.rerouteScheduled, s.reroute = false, true
		s.mu.Unlock()
		s.wakeWriter()
	})
}
