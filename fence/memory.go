package fence

import (
	"cmp"
	"container/list"
	"context"
	"fmt"
	"strings"
	"sync"

	"github.com/holdfast-go/holdfast/fence/internal/token"
	"github.com/holdfast-go/holdfast/internal/lockerr"
)

const defaultMaxNames = 100_000

// Memory is a guard for a resource that lives and ends with one process. It forgets all
// tokens in a restart; [SQL] does not. The zero value is ready for concurrent use.
type Memory struct {
	// MaxNames limits the idle lock names that the guard remembers. The default is
	// 100,000. Beyond that, it forgets the least recently used name, and refuses unknown
	// names whose token is below a forgotten one. It thus never accepts a stale token,
	// but may refuse a valid one. Do not change MaxNames after the first use.
	MaxNames int

	mu      sync.Mutex // guards the following
	entries map[string]*entry
	idle    list.List // the entries without calls, least recently used first
	floor   int64     // the greatest forgotten token
}

// An entry is the state of one lock name. Memory.mu guards its fields.
type entry struct {
	name    string
	newest  int64
	calls   int           // running or waiting
	idle    *list.Element // set while calls is 0
	running chan struct{} // a semaphore of size 1
}

// Run implements [Guard].
func (m *Memory) Run(ctx context.Context, lease Lease, fn func() error) error {
	if m.MaxNames < 0 {
		return lockerr.Invalid("MaxNames is negative; use 0 for the default")
	}
	if err := cmp.Or(token.Validate(lease), ctx.Err()); err != nil {
		return err
	}
	e, err := m.enter(lease)
	if err != nil {
		return err
	}
	defer m.leave(e)
	select {
	case e.running <- struct{}{}:
		defer func() { <-e.running }()
	case <-ctx.Done():
		return ctx.Err()
	}
	m.mu.Lock()
	newest := e.newest
	m.mu.Unlock()
	if lease.Token() < newest {
		return token.Stale(lease, newest)
	}
	return fn()
}

// enter records the token and returns the name's entry, which is kept until leave.
func (m *Memory) enter(lease Lease) (*entry, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	e := m.entries[lease.Name()]
	switch {
	case e == nil && lease.Token() < m.floor:
		return nil, fmt.Errorf("fence: token %d of lock %q is below one that the guard has forgotten; raise MaxNames", lease.Token(), lease.Name())
	case e == nil:
		if m.entries == nil {
			m.entries = map[string]*entry{}
		}
		// The name may be part of a much longer string, such as a request line.
		e = &entry{name: strings.Clone(lease.Name()), running: make(chan struct{}, 1)}
		m.entries[e.name] = e
	case e.calls == 0:
		m.idle.Remove(e.idle)
	}
	e.newest = max(e.newest, lease.Token())
	e.calls++
	return e, nil
}

func (m *Memory) leave(e *entry) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if e.calls--; e.calls > 0 {
		return
	}
	e.idle = m.idle.PushBack(e)
	if m.idle.Len() > cmp.Or(m.MaxNames, defaultMaxNames) {
		oldest := m.idle.Remove(m.idle.Front()).(*entry)
		delete(m.entries, oldest.name)
		m.floor = max(m.floor, oldest.newest)
	}
}
