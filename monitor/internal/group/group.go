// Package group has the metrics of each group of locks. It limits the number of label values that a
// user's mapping of lock names creates.
package group

import (
	"maps"
	"strings"
	"sync"
	"sync/atomic"
)

const (
	// Max is the number of named groups that a Table keeps.
	Max = 50

	// Overflow is the label that all further groups share.
	Overflow = "overflow"
)

// A Table has the series of each group. It is safe for concurrent use.
//
// A group always gets the same series, because nothing is ever removed. A gauge therefore
// falls in the group in which it rose.
type Table struct {
	create   func(label string) *Series
	unnamed  *Series
	overflow func() *Series

	mu    sync.Mutex                         // serializes additions
	named atomic.Pointer[map[string]*Series] // replaced on each addition, so that readers need no lock
}

// NewTable returns a table that has the group "". It calls create with valid UTF-8 for each
// new group, possibly with the same label for several.
func NewTable(create func(label string) *Series) *Table {
	t := &Table{create: create, unnamed: create(""), overflow: sync.OnceValue(func() *Series { return create(Overflow) })}
	t.named.Store(&map[string]*Series{})
	return t
}

// Get returns the series for a lock's name. A nil groupOf puts all names in the group "".
func (t *Table) Get(groupOf func(name string) string, name string) *Series {
	if groupOf == nil {
		return t.unnamed
	}
	group := groupOf(name)
	if group == "" {
		return t.unnamed
	}
	if s, ok := t.find(group); ok {
		return s
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	if s, ok := t.find(group); ok {
		return s
	}
	s, named := t.create(strings.ToValidUTF8(group, "\uFFFD")), maps.Clone(*t.named.Load())
	named[group] = s
	t.named.Store(&named)
	return s
}

// find returns false if the group must be added.
func (t *Table) find(group string) (*Series, bool) {
	named := *t.named.Load()
	s, ok := named[group]
	if !ok && len(named) >= Max {
		return t.overflow(), true
	}
	return s, ok
}
