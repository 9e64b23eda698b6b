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
	written int64         // the greatest token of a writer
	floor   int64         // Memory.floor when the entry was created; a forgotten writer may have had it
	calls   int           // running or waiting
	idle    *list.Element // set while calls is 0

	// turn is a semaphore of size 1. A writer holds it until it has finished, and a reader
	// only until it has started.
	turn    chan struct{}
	readers int           // running
	drained chan struct{} // closed when readers returns to 0
}

// check reports whether the token is stale for a reader or a writer.
func (e *entry) check(lease Lease, reader bool) error {
	newest := e.newest
	if reader {
		newest = e.written
	}
	switch {
	case lease.Token() < newest:
		return token.Stale(lease, newest)
	case lease.Token() < e.floor:
		return fmt.Errorf("fence: cannot verify token %d of lock %q, because the guard was full and evicted a higher token; raise MaxNames", lease.Token(), lease.Name())
	}
	return nil
}

// Run implements [Guard]. It waits for the readers that are running.
func (m *Memory) Run(ctx context.Context, lease Lease, fn func() error) error {
	e, err := m.enter(ctx, lease, false)
	if err != nil {
		return err
	}
	defer m.leave(e)
	select {
	case e.turn <- struct{}{}:
		defer func() { <-e.turn }()
	case <-ctx.Done():
		return ctx.Err()
	}
	for {
		m.mu.Lock()
		err, readers, drained := e.check(lease, false), e.readers, e.drained
		m.mu.Unlock()
		if err := token.AndHeld(lease, err); err != nil {
			return err
		} else if readers == 0 {
			return fn()
		}
		select {
		case <-drained:
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}

// RRun implements [Guard]. No call of Run overlaps fn.
func (m *Memory) RRun(ctx context.Context, lease Lease, fn func() error) error {
	e, err := m.enter(ctx, lease, true)
	if err != nil {
		return err
	}
	defer m.leave(e)
	select {
	case e.turn <- struct{}{}:
	case <-ctx.Done():
		return ctx.Err()
	}
	m.mu.Lock()
	if e.readers++; e.readers == 1 {
		e.drained = make(chan struct{})
	}
	err = e.check(lease, true)
	m.mu.Unlock()
	<-e.turn
	defer func() {
		m.mu.Lock()
		defer m.mu.Unlock()
		if e.readers--; e.readers == 0 {
			close(e.drained)
		}
	}()
	if err := token.AndHeld(lease, err); err != nil {
		return err
	}
	return fn()
}

// enter records the token and returns the name's entry, which is kept until leave.
func (m *Memory) enter(ctx context.Context, lease Lease, reader bool) (*entry, error) {
	if m.MaxNames < 0 {
		return nil, lockerr.Invalid("MaxNames is negative; use 0 for the default")
	}
	if err := cmp.Or(token.Validate(lease), ctx.Err()); err != nil {
		return nil, err
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	e, known := m.entries[lease.Name()]
	if !known {
		// The name may be part of a much longer string, such as a request line.
		e = &entry{name: strings.Clone(lease.Name()), floor: m.floor, turn: make(chan struct{}, 1)}
	}
	if err := e.check(lease, reader); err != nil {
		return nil, token.AndHeld(lease, err)
	}
	if !known {
		if m.entries == nil {
			m.entries = map[string]*entry{}
		}
		m.entries[e.name] = e
	} else if e.calls == 0 {
		m.idle.Remove(e.idle)
	}
	if e.newest = max(e.newest, lease.Token()); !reader {
		e.written = lease.Token()
	}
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
