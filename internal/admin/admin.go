// Package admin has the calls that only the command, the agent, the console and the adapters of
// schedulers make on a client: listings, records and the states of jobs.
package admin

import (
	"context"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/access"
	"github.com/holdfast-go/holdfast/internal/deadlock"
	"github.com/holdfast-go/holdfast/internal/engine"
	"github.com/holdfast-go/holdfast/internal/lockerr"
	"github.com/holdfast-go/holdfast/internal/record"
)

// A Client adds this package's calls to a client that Open or New has returned.
type Client struct{ *holdfast.Client }

// Of returns c with the calls of this package.
func Of(c *holdfast.Client) Client { return Client{c} }

// AsAgent returns options for a client that acquires locks for other processes.
func AsAgent(o holdfast.Options, a deadlock.Agent) *holdfast.Options {
	*access.Of(&o) = a
	return &o
}

func (c Client) store() driver.Store    { return access.Of(c.Client).Store }
func (c Client) engine() *engine.Engine { return access.Of(c.Client).Engine }
func (c Client) records() *record.Store { return access.Of(c.Client).Records }

func (c Client) wrap(ctx context.Context, op, name string, err error) error {
	return access.Of(c.Client).Wrap(ctx, op, name, err)
}

// JobRecords returns the client's records, or an error if it cannot keep a job's record with that name.
func (c Client) JobRecords(name string) (*record.Store, error) {
	if c.ID() == "" { // A program has passed the client of a failed Open to a scheduler's adapter.
		return nil, lockerr.Invalid("the client was never opened; check the error of Open or New")
	}
	if err := c.engine().CheckName(name); err != nil {
		return nil, err
	}
	if err := c.records().CheckCall(name, record.Once); err != nil {
		return nil, lockerr.Matching(err, record.ErrNoRuns)
	}
	return c.records(), nil
}

// Place describes the parts of the store's address that can have a default, as in "namespace jobs
// at https://10.0.0.1". The text is for people, has no secrets, and may be empty.
func (c Client) Place() string { return c.store().Profile().Place }

// CanDetach reports whether the store supports Lease.Detach.
func (c Client) CanDetach() bool { return c.engine().CanTransfer() }

// Connections asks the store how much of its server's limit for connections is in use. The result is
// zero if the store cannot tell. If few are left, a client of a SQL server reads through one
// connection until a later call finds more.
func (c Client) Connections(ctx context.Context) (n driver.Connections, err error) {
	if s, ok := c.store().(driver.ConnectionCounter); ok {
		n, err = engine.Read(ctx, c.engine(), 0, s.Connections)
	}
	return n, c.wrap(ctx, "count connections", "", err)
}
