package holdfast

import (
	"cmp"
	"context"
	"errors"
	"time"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/lockerr"
)

// InitOptions configure [Client.Init]. NewQuorum skips the first quarantine of a quorum
// in which no lock is held, and Progress receives reports. Nil means all defaults.
type InitOptions = driver.InitOptions

// InitProgress is a report from [Client.Init]. Its Message describes a Warning, or a
// wait with an estimate of the time Left.
type InitProgress = driver.InitProgress

// Init does what "holdfast init" does: it prepares the store, and checks that it can grant locks. It
// is safe to repeat, and to call while locks are held. Set Options.NoPing to open a store that is not
// yet prepared.
//
// On a quorum, Init waits until no reachable node is in quarantine, which can take minutes. With
// NewQuorum it does not wait, but fails if a node does not reply or has been in use.
func (c *Client) Init(ctx context.Context, o *InitOptions) error {
	if err := c.checkOpened(); err != nil {
		return wrap("initialize the store", "", err)
	}
	o = cmp.Or(o, new(InitOptions))
	if err := c.initStore(ctx, *o); err != nil {
		return wrapContext(ctx, "initialize the "+c.profile.Name+" store", "", err)
	}
	c.engine.MarkContacted()
	return nil
}

func (c *Client) initStore(ctx context.Context, o InitOptions) error {
	s, prepares := c.store.(driver.Initializer)
	quorum := prepares && c.profile.Name == "quorum"
	if o.NewQuorum && !quorum {
		return lockerr.Invalid("InitOptions.NewQuorum applies only to a quorum; leave it unset")
	}
	if prepares {
		start := time.Now()
		if err := s.Init(ctx, o); err != nil {
			return requestError(ctx, lockerr.Explain(ctx, start, err))
		}
	}
	if quorum {
		return nil // after a test lock, the nodes would no longer count as new
	}
	_, err := c.runProbe(ctx)
	if errors.Is(err, ErrHeld) && ctx.Err() == nil {
		return nil // the store granted the test lock to a concurrent or interrupted call
	}
	return err
}
