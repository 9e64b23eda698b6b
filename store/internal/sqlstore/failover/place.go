package failover

import (
	"context"
	"math"
	"slices"
	"time"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/store/internal/sqlstore"
	"github.com/holdfast-go/holdfast/store/internal/sqlstore/send"
	"github.com/holdfast-go/holdfast/store/internal/standin"
)

// clearLead is how much of the pause must be left to free a stale row. Only the pause keeps the name
// closed until the next statement.
const clearLead = 200 * time.Millisecond

// MarkRemoval must precede the statement with which an operator frees the hold of owner. If a switchover
// comes before the holder notices, it would otherwise take the hold for a lost one, and close the lock again
// with a stand-in. The caller has a slot.
func (g *Guard) MarkRemoval(ctx context.Context, name, owner string) error {
	rows, err := g.backend.Inspect(ctx, name)
	if err != nil || len(rows) == 0 {
		return err
	}
	return g.backend.Pin(ctx, []*sqlstore.Op{{Name: sqlstore.RemovalName(name, owner), TTL: rows[0].Left}})
}

// Place implements standin.Server.
func (g *Guard) Place(ctx context.Context, _ standin.Life, standIns []standin.StandIn, done func(int, error)) {
	var wanted map[driver.Kind][]*send.Call
	err := g.sender.Request(ctx, send.Urgent, func(ctx context.Context) error {
		return g.sender.WithTables(ctx, send.CreateNothing, func() (err error) {
			wanted, err = g.prepare(ctx, standIns)
			return err
		})
	})
	results := slices.Repeat([]error{send.BeforeRequest(err)}, len(standIns))
	for kind, calls := range wanted {
		g.sender.Send(ctx, g.statement(kind), calls, false, func(c *send.Call, err error) {
			if results[c.Index] = err; err == nil && !c.Applied {
				results[c.Index] = errChanged
			}
		})
	}
	for i, err := range results {
		done(i, err)
	}
}

// prepare makes room for the stand-ins, and returns the requests for those that are needed and fit.
func (g *Guard) prepare(ctx context.Context, standIns []standin.StandIn) (map[driver.Kind][]*send.Call, error) {
	var names []string
	var shared []*sqlstore.Op
	calls := make([]send.Call, len(standIns))
	for i, s := range standIns {
		names = append(names, s.Name, sqlstore.RemovalName(s.Name, s.Lost), sqlstore.RemovalName(s.Name, s.Owner))
		c := &calls[i]
		c.Index, c.Op = i, sqlstore.Op{Name: s.Name, Owner: s.Owner, TTL: sqlstore.RoundUp(s.TTL), Floor: s.Floor, NotAfter: s.NotAfter, StandsIn: true}
		if sqlstore.IsShared(s.Kind) {
			c.ID, c.Floor = sqlstore.TicketID(s.Name, s.Owner), 0
			c.Permits, c.Capacity, c.Room = s.Permits, s.Capacity, math.MaxInt32 // Stale holds may fill the semaphore.
			shared = append(shared, &c.Op)
		}
	}
	slices.Sort(names)
	found, err := g.backend.Poll(ctx, slices.Compact(names))
	if err == nil && shared != nil {
		err = g.sender.WithQueue(ctx, func() error { return g.backend.FindShared(ctx, shared) })
	}
	if err != nil {
		return nil, err
	}
	rows := make(map[string]sqlstore.Row, len(found))
	for _, row := range found {
		rows[row.Name] = row
	}
	wanted := make(map[driver.Kind][]*send.Call)
	for i, s := range standIns {
		row := rows[s.Name]
		marked := rows[sqlstore.RemovalName(s.Name, s.Lost)].State != "" || rows[sqlstore.RemovalName(s.Name, s.Owner)].State != ""
		removed := marked || row.State == sqlstore.Free && row.Owner == s.Lost // v0.10.0 leaves no mark.
		if placed := calls[i].Row.Live(); placed || removed {
			continue
		}
		if rows[s.Name], err = g.clearStale(ctx, row, s.Request); err != nil {
			return nil, err
		}
		if fits(rows[s.Name], s.Request) {
			wanted[s.Kind] = append(wanted[s.Kind], &calls[i])
		}
	}
	return wanted, nil
}

func fits(row sqlstore.Row, r driver.Request) bool {
	return !row.Live() || sqlstore.IsShared(r.Kind) && row.Kind() == r.Kind && row.Capacity() == r.Capacity
}

// clearStale makes room for r if the row is that of an earlier hold, and returns the row as it has left it.
// Suppose that A released the lock and B took it, but the standby has only A's grant. A's row would
// keep out B's stand-in, and then expire while B is still working.
func (g *Guard) clearStale(ctx context.Context, row sqlstore.Row, r driver.Request) (_ sqlstore.Row, err error) {
	life := g.latest.Load()
	if fits(row, r) || row.Token > r.Floor || !life.pauses || time.Until(life.Opens) < clearLead {
		return row, nil
	}
	if r.Kind == driver.Read && row.Write && row.State == sqlstore.Held { // The writer may have gone on as a reader.
		op := sqlstore.Op{Name: r.Name, Owner: row.Owner, ID: sqlstore.TicketID(r.Name, row.Owner)}
		return sqlstore.Row{}, g.backend.Downgrade(ctx, g.sender.Client, &op)
	}
	_, err = g.backend.Break(ctx, r.Name, row.Owner, row.Token, true)
	return sqlstore.Row{}, err
}

// statement returns the statement that grants stand-ins of one kind.
func (g *Guard) statement(kind driver.Kind) send.Statement {
	run, client := g.backend.Acquire, g.sender.Client
	switch kind {
	case driver.Write:
		client = sqlstore.WritePrefix + client
	case driver.Read:
		run = g.backend.Share
	case driver.Permit:
		run = g.backend.GrantPermits
	}
	return g.sender.Update(send.Urgent, func(ctx context.Context, ops []*sqlstore.Op) error {
		sqlstore.SpreadTokens(ops)
		return run(ctx, client, ops)
	})
}
