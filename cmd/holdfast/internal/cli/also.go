package cli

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
func (r *runFlags) checkAlso() error {
	switch {
	case len(r.also) == 0:
		return nil
	case r.kindFlag() != "" || r.atLeast > 0:
		return exit.Usagef("--also and %s cannot be used together", cmp.Or(r.kindFlag(), "--at-least"))
	case r.permits > 0:
		return exit.Usagef("--also and --permits cannot be used together")
	case len(r.also) >= maxNames:
		return exit.Usagef("too many lock names (%d); use at most %d", len(r.also)+1, maxNames)
	}
	for _, name := range r.also {
		if err := driver.CheckName(name); err != nil {
			return exit.Usagef("invalid --also: %w", err)
		}
	}
	return nil
}

// givenNames returns NAME and the values of --also, in the order of the command line.
func (r *runner) givenNames() []string { return append([]string{r.name}, r.flags.also...) }

// names is like givenNames, but without repetitions.
func (r *runner) names() (names []string) {
	for _, name := range r.givenNames() {
		if !slices.Contains(names, name) {
			names = append(names, name)
		}
	}
	return names
}

// multiLockFunc adapts a method of [holdfast.Multi].
func (r *runner) multiLockFunc(lock func(context.Context) (*holdfast.MultiLease, error)) lockFunc {
	return func(ctx context.Context) (leases []*holdfast.Lease, err error) {
		all, err := lock(ctx)
		if err != nil {
			return nil, err
		}
		for _, name := range r.names() {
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
