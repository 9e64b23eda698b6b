package locker

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"sync/atomic"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/exit"
	"github.com/holdfast-go/holdfast/driver"
)

// maxNames is below [holdfast.MaxNames], because HOLDFAST_HELD lists every name and Linux
// limits a variable to 128 KiB.
const maxNames = 100

// checkAlso validates --also and the flags beside it.
func (f *Flags) checkAlso() error {
	switch {
	case len(f.Also) == 0:
		return nil
	case f.kindFlag() != "" || f.AtLeast > 0:
		return exit.Usagef("--also and %s cannot be used together", cmp.Or(f.kindFlag(), "--at-least"))
	case f.Permits > 0:
		return exit.Usagef("--also and --permits cannot be used together")
	case len(f.Also) >= maxNames:
		return exit.Usagef("too many lock names (%d); use at most %d", len(f.Also)+1, maxNames)
	}
	for _, name := range f.Also {
		if err := driver.CheckName(name); err != nil {
			return exit.Usagef("invalid --also: %w", err)
		}
	}
	return nil
}

// Names returns NAME and the values of --also, in the order of the command line.
func (l *Locker) Names() []string { return append([]string{l.Name}, l.Flags.Also...) }

// names is like Names, but without repetitions.
func (l *Locker) names() (names []string) {
	for _, name := range l.Names() {
		if !slices.Contains(names, name) {
			names = append(names, name)
		}
	}
	return names
}

// multiLockFunc adapts a method of [holdfast.Multi].
func (l *Locker) multiLockFunc(lock func(context.Context) (*holdfast.MultiLease, error)) lockFunc {
	return func(ctx context.Context) (leases []*holdfast.Lease, err error) {
		all, err := lock(ctx)
		if err != nil {
			return nil, err
		}
		for _, name := range l.names() {
			leases = append(leases, all.Lease(name))
		}
		return leases, nil
	}
}

// A cursor follows a [holdfast.Multi] through its names, by the client's events.
type cursor struct {
	names []string // in the order of acquisition
	index atomic.Int64
}

// name returns the lock that the run waits for, or has failed to acquire.
func (c *cursor) name() string { return c.names[c.index.Load()] }

func (c *cursor) observe(e holdfast.Event) {
	i := slices.Index(c.names, e.Name)
	switch {
	case i < 0:
	case e.Kind == holdfast.Acquired:
		c.index.Store(int64((i + 1) % len(c.names)))
	case e.Kind == holdfast.Waited && errors.Is(e.Err, context.Canceled):
		c.index.Store(0) // An earlier name was lost, so the Multi starts again.
	case e.Kind == holdfast.Waited:
		c.index.Store(int64(i))
	}
}
