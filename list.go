package holdfast

import (
	"context"
	"time"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/lockerr"
)

// A Listing is the result of [Client.List].
type Listing struct {
	// Holders is ordered by name.
	Holders []Holder
	// Omitted is the number of further locks that clients hold, but whose names they did
	// not register. On Redis, a client registers some tens of thousands.
	Omitted int
	// Failures has an error for each server of a cluster whose locks could not be read.
	Failures []error
}

// List returns the holders of all locks that it can read, and reports what is missing.
// Options.Timeout limits each of its requests. An error means that there is no list.
//
// A store may not know of very recent holds or of other libraries' locks.
// [Client.HoldersOf] finds any lock by its name.
func (c *Client) List(ctx context.Context) (Listing, error) {
	const op = "list the holders"
	if err := c.checkOpened(); err != nil {
		return Listing{}, wrap(op, "", err)
	}
	lister, ok := c.store.(driver.Lister)
	if !ok {
		hs, err := c.inspect(ctx, "")
		return Listing{Holders: newHolders(hs)}, wrap(op, "", err)
	}
	start := time.Now()
	found, err := lister.List(ctx, c.opts.Timeout)
	if err != nil {
		return Listing{}, wrap(op, "", requestError(ctx, lockerr.Explain(ctx, start, err)))
	}
	c.engine.MarkContacted()
	list := Listing{Holders: newHolders(found.Holdings), Omitted: found.Omitted}
	for _, err := range found.Failures {
		list.Failures = append(list.Failures, wrap(op, "", requestError(ctx, err)))
	}
	return list, nil
}

// Holders is like [Client.List], but returns only the holders. It fails if the locks of
// any server could not be read.
func (c *Client) Holders(ctx context.Context) ([]Holder, error) {
	list, err := c.List(ctx)
	if len(list.Failures) > 0 {
		return nil, list.Failures[0]
	}
	return list.Holders, err
}
