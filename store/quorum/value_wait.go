package quorum

import (
	"context"
	"sync"

	"github.com/holdfast-go/holdfast/driver"
)

// WaitValue implements driver.ValueStore. It returns once every majority would show another
// version. Nodes can disagree for a long time, so a caller that woke for one node's
// signal would spin.
func (s *Store) WaitValue(ctx context.Context, name string, version int64) error {
	if err := s.beginValueCall(); err != nil {
		return err
	}
	defer s.endCall()
	waiting, wake := context.WithCancel(ctx)
	defer wake()
	var mu sync.Mutex
	versions := map[*node]int64{}
	for _, n := range s.nodes {
		s.requests.Go(func() { // may outlast the call if the node is slow
			n.followValue(waiting, name, version, func(v int64) {
				mu.Lock()
				defer mu.Unlock()
				if versions[n] = v; s.differs(versions, version) {
					wake()
				}
			})
		})
	}
	select {
	case <-waiting.Done():
	case <-s.tasks.Context().Done():
	}
	if s.isClosed() {
		return driver.ErrClosed
	}
	return ctx.Err()
}

// differs reports whether a majority of the nodes is above version, or all are below it.
func (s *Store) differs(versions map[*node]int64, version int64) bool {
	var above, below int
	for _, v := range versions {
		if v > version {
			above++
		} else if v < version {
			below++
		}
	}
	return above >= s.majority() || below == len(s.nodes)
}

// followValue reports the node's version each time it may have changed from the given one,
// until ctx is done.
func (n *node) followValue(ctx context.Context, name string, version int64, report func(int64)) {
	for ctx.Err() == nil && n.values.WaitValue(ctx, name, version) == nil {
		read, cancel := context.WithTimeout(ctx, n.s.nodeLimit().Duration)
		v, err := n.values.Get(read, name)
		cancel()
		if err != nil {
			_ = n.s.tasks.Sleep(ctx, pollInterval)
			continue
		}
		version = v.Version
		report(version)
	}
}
