package shard

import (
	"context"
	"slices"
	"sync"

	"github.com/holdfast-go/holdfast"
)

// A task is a shard from its lock to its unlock. It is stopping once its context has ended.
type task struct {
	shard int
	lease *holdfast.Lease
	ctx   context.Context
	stop  context.CancelFunc
}

// A taskSet has the tasks of one worker.
type taskSet struct {
	mu      sync.Mutex // guards the fields below
	byAge   []*task    // the oldest first
	byShard map[int]*task
}

func (s *taskSet) add(ctx context.Context, shard int, lease *holdfast.Lease) *task {
	ctx, stop := context.WithCancel(ctx)
	t := &task{shard, lease, lease.Bind(ctx), stop}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.byAge, s.byShard[shard] = append(s.byAge, t), t
	return t
}

func (s *taskSet) remove(t *task) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.byAge = slices.DeleteFunc(s.byAge, func(other *task) bool { return other == t })
	delete(s.byShard, t.shard)
}

func (s *taskSet) find(shard int) *task {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.byShard[shard]
}

// len includes the tasks that are stopping, because no other worker can take their shards yet.
func (s *taskSet) len() int {
	s.mu.Lock()
	defer s.mu.Unlock()
	return len(s.byAge)
}

// stopBeyond stops the oldest tasks, so that at most n continue. The newest may be a shard that
// has failed on another worker, to which it must not return.
func (s *taskSet) stopBeyond(n int) {
	s.mu.Lock()
	tasks := slices.Clone(s.byAge)
	s.mu.Unlock()
	tasks = slices.DeleteFunc(tasks, func(t *task) bool { return t.ctx.Err() != nil })
	for _, t := range tasks[:max(len(tasks)-n, 0)] {
		t.stop()
	}
}
