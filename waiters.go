package holdfast

import (
	"context"
	"fmt"
	"time"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/ownerid"
)

// A Waiter describes one place in a lock's queue. Host, PID, Program and Label are empty if
// the client did not register itself. As with a [Holder], quote them before printing them.
type Waiter struct {
	Kind    string // the way in which it wants the lock: "mutex", "read", "write" or "permit"
	Owner   string // an 8-character ID of the waiting client
	Host    string
	PID     int
	Program string
	Label   string
	Since   time.Time // zero if unknown
	Foreign bool      // it waits through another library
	Permits int       // in a semaphore, the number of permits that it waits for
}

// Waiters returns the first 1,000 places in the store's queue for the named lock, in the
// order in which they will be served. It is limited by Options.Timeout. A store without a
// queue returns [ErrRefused].
//
// Each call of an [RWMutex], a [Semaphore] or a fair [Mutex] has its own place. The other
// goroutines of a client share one. Waiters that poll have none, such as the clients of most
// other libraries and, on memory and SQL servers, a Mutex without Fair that has not met readers.
func (c *Client) Waiters(ctx context.Context, name string) ([]Waiter, error) {
	ws, err := c.waiters(ctx, name)
	return ws, wrap("list the waiters of", name, err)
}

func (c *Client) waiters(ctx context.Context, name string) ([]Waiter, error) {
	if err := c.checkName(name); err != nil {
		return nil, err
	}
	inspector, ok := c.store.(driver.QueueInspector)
	if !ok {
		return nil, fmt.Errorf("%w: this store cannot show who waits for a lock", ErrRefused)
	}
	tickets, err := query(ctx, c, func(ctx context.Context) ([]driver.Ticket, error) {
		return inspector.Tickets(ctx, name)
	})
	var ws []Waiter
	for _, t := range tickets {
		ws = append(ws, Waiter{
			Kind: t.Kind.String(), Owner: ownerid.Short(t.Owner), Since: t.Since, Foreign: t.Foreign, Permits: t.Permits,
			Host: t.Client.Host, PID: t.Client.PID, Program: t.Client.Program, Label: t.Client.Label,
		})
	}
	return ws, err
}
