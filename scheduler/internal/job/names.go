package job

import (
	"sync"

	"github.com/holdfast-go/holdfast/internal/lockerr"
)

// Names keeps two jobs of a scheduler from having one name, and so from taking each other's ticks.
// An Entry is what the scheduler returns for a job. The zero value is ready for use.
type Names[Entry any] struct {
	mu      sync.Mutex
	entries map[string]Entry
}

// Add calls add unless the name belongs to a job that is still scheduled.
func (n *Names[Entry]) Add(name string, isScheduled func(Entry) bool, add func() (Entry, error)) (e Entry, err error) {
	n.mu.Lock()
	defer n.mu.Unlock()
	if other, ok := n.entries[name]; ok && isScheduled(other) {
		return e, lockerr.Invalid("the scheduler already has a job %q; give each job its own name", name)
	}
	if e, err = add(); err != nil {
		return e, err
	}
	if n.entries == nil {
		n.entries = map[string]Entry{}
	}
	n.entries[name] = e
	return e, nil
}
