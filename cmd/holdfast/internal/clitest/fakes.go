package clitest

import (
	"context"
	"fmt"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/driver/drivertest"
	"github.com/holdfast-go/holdfast/internal/ownerid"
	"github.com/holdfast-go/holdfast/store/memstore"
	"github.com/holdfast-go/holdfast/store/sqlitestore"
)

// Reserved is how messages describe the lock of [NewReservedStore].
const Reserved = "reserved for its first waiter, pid 7 on web"

// NewReservedStore returns a store whose locks are free, and its queue: a writer and a reader.
func NewReservedStore() (driver.Store, []driver.Ticket) {
	tickets := []driver.Ticket{
		{Kind: driver.Write, Owner: ownerid.NewClientID() + ":1", Client: driver.ClientInfo{Host: "web", PID: 7}},
		{Kind: driver.Read, Owner: ownerid.NewClientID() + ":1"},
	}
	return reservedStore{memstore.NewServer().Store(), tickets}, tickets
}

// reservedStore has waiters and no holder, like a store without direct hand-off.
type reservedStore struct {
	driver.Store
	tickets []driver.Ticket
}

func (s reservedStore) Try(context.Context, driver.Request) (driver.Grant, error) {
	return driver.Grant{}, &driver.Busy{Owner: s.tickets[0].Owner, Kind: s.tickets[0].Kind}
}

func (reservedStore) Inspect(context.Context, string) ([]driver.Holding, error) { return nil, nil }

func (s reservedStore) Tickets(context.Context, string) ([]driver.Ticket, error) {
	return s.tickets, nil
}

// NewBusyStore returns a store that fails like a busy SQLite database. It does so for requests
// for the lock "k" during tries, and for all releases during releases.
func NewBusyStore(tries, releases time.Duration) driver.Store {
	return busyStore{drivertest.NewFaulty(memstore.NewServer().Store()), time.Now().Add(tries), time.Now().Add(releases)}
}

var errBusy = fmt.Errorf("%w: %w", driver.ErrUnavailable, sqlitestore.ErrBusy)

type busyStore struct {
	*drivertest.Faulty
	tries, releases time.Time
}

func (s busyStore) Try(ctx context.Context, r driver.Request) (driver.Grant, error) {
	if r.Name == "k" && time.Now().Before(s.tries) {
		<-ctx.Done()
		return driver.Grant{}, errBusy
	}
	return s.Faulty.Try(ctx, r)
}

func (s busyStore) Release(ctx context.Context, h driver.Hold) (driver.Released, error) {
	if time.Now().Before(s.releases) {
		return driver.Released{}, errBusy
	}
	return s.Faulty.Release(ctx, h)
}

// A slowStore needs 45 s to connect, which only Ping and Diagnose wait for.
type slowStore struct {
	*drivertest.Faulty
	ready time.Time
}

func (s slowStore) Ping(ctx context.Context) error {
	select {
	case <-time.After(time.Until(s.ready)):
		return nil
	case <-ctx.Done():
		return driver.ErrUnavailable
	}
}

func (s slowStore) Diagnose(ctx context.Context) ([]driver.Finding, error) { return nil, s.Ping(ctx) }

func (s slowStore) Inspect(context.Context, string) ([]driver.Holding, error) {
	if time.Now().Before(s.ready) {
		return nil, driver.ErrUnavailable
	}
	return nil, nil
}

func newSlowStore() slowStore {
	return slowStore{drivertest.NewFaulty(memstore.NewServer().Store()), time.Now().Add(45 * time.Second)}
}

// The scheme slow:// opens a slowStore.
func init() {
	holdfast.Register("slow", func(ctx context.Context, _ string, o *holdfast.Options) (*holdfast.Client, error) {
		c, err := holdfast.New(newSlowStore(), o)
		if err != nil || o.NoPing {
			return c, err
		}
		if err := c.Ping(ctx); err != nil {
			c.Close(ctx)
			return nil, err
		}
		return c, nil
	})
}
