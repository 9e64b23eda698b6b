package zkstore

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/go-zookeeper/zk"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/lockerr"
)

// listChunk is the number of locks that List reads within one timeout.
const listChunk = 256

// Inspect implements [driver.Store].
func (s *Store) Inspect(ctx context.Context, name string) ([]driver.Holding, error) {
	if name == "" {
		l, err := s.List(ctx, s.timeout())
		return l.Holdings, cmp.Or(err, cmp.Or(l.Failures...))
	}
	return call(ctx, s, func(c *conn) ([]driver.Holding, error) {
		if err := c.Barrier(); err != nil {
			return nil, err
		}
		return s.readHoldings(c, name)
	})
}

// List implements [driver.Lister].
func (s *Store) List(ctx context.Context, timeout time.Duration) (l driver.Listing, err error) {
	step := func(f func(*conn) error) error {
		if _, err := s.connection(ctx); err != nil { // Several silent servers can outlast the timeout.
			return err
		}
		return lockerr.Request(timeout).Do(ctx, func(ctx context.Context) error { return s.do(ctx, f) })
	}
	var names []string
	if err := step(func(c *conn) (err error) {
		if err = c.Barrier(); err == nil {
			names, err = c.readNames(s.root)
		}
		return err
	}); err != nil {
		return l, err
	}
	slices.Sort(names)
	for chunk := range slices.Chunk(names, listChunk) {
		holders, errs := make([][]driver.Holding, len(chunk)), make([]error, len(chunk))
		if err := step(func(c *conn) error {
			forEach(len(chunk), func(i int) {
				hs, err := s.readHoldings(c, chunk[i])
				holders[i], errs[i] = hs, c.Classify(err)
			})
			return c.Context().Err()
		}); err != nil {
			return driver.Listing{}, err
		}
		for i, hs := range holders {
			l.Holdings = append(l.Holdings, hs...)
			if errs[i] != nil && l.Failures == nil {
				l.Failures = []error{fmt.Errorf("lock %q: %w", chunk[i], errs[i])}
			}
		}
	}
	return l, nil
}

// readNames returns the names that have a node in dir.
func (c *conn) readNames(dir string) (names []string, err error) {
	children, _, err := c.Children(dir)
	for _, node := range children {
		if name, ok := unescape(node); ok {
			names = append(names, name)
		}
	}
	return names, ignore(err, zk.ErrNoNode)
}

// A lockState is a lock's queue, divided into those who hold the lock and those who wait.
type lockState struct {
	queue
	name, dir        string
	holders, waiters []ticket
	resting          *marker  // set only if there are no holders
	permits          []ticket // of a semaphore's holders
}

// readState reads a lock. Only a write could reveal the leader's time, so it compares the
// times of markers with the local clock.
func (s *Store) readState(c *conn, name string) (l lockState, err error) {
	l.name, l.dir = name, s.lockPath(name)
	if l.queue, err = c.readQueue(l.dir); err != nil {
		return l, err
	}
	if l.semaphore {
		if err := c.readSemaphoreState(&l); err != nil || len(l.holders)+len(l.waiters) > 0 {
			return l, err
		}
	}
	if l.resting, err = c.findMarker(l.dir, l.formerHolders(), time.Now(), false); err != nil {
		return l, err
	}
	for i, t := range l.tickets {
		if i < l.front && (l.resting == nil || t.foreign()) { // other libraries ignore markers
			l.holders = append(l.holders, t)
		} else {
			l.waiters = append(l.waiters, t)
		}
	}
	if len(l.holders) > 0 {
		l.resting = nil
	}
	return l, nil
}

// readSemaphoreState fills in l for a semaphore. A holder is represented by its first
// permit. A lock's holder hides tickets, which are about to be refused.
func (c *conn) readSemaphoreState(l *lockState) error {
	tickets, permits, err := c.readSemaphore(l.dir)
	if err != nil || len(permits) == 0 && len(l.tickets)+len(l.markers) > 0 {
		return err
	}
	pending, err := c.findPendingPermit(l.dir, tickets, permits)
	holds := map[string]bool{}
	for _, p := range permits {
		if !holds[p.owner] && p != pending {
			holds[p.owner], l.holders = true, append(l.holders, p)
		}
	}
	l.permits = permits
	l.waiters = slices.DeleteFunc(slices.Clone(tickets), func(t ticket) bool { return holds[t.owner] })
	return err
}

// findPendingPermit returns the permit, if any, that Curator has added for the first ticket
// and may not use yet.
func (c *conn) findPendingPermit(dir string, tickets, permits []ticket) (none ticket, _ error) {
	if len(tickets) == 0 || !tickets[0].foreign() {
		return none, nil
	}
	for _, p := range slices.Backward(permits) {
		if !p.foreign() {
			continue
		}
		_, waiter, err := c.Exists(dir + "/" + tickets[0].node)
		if err != nil {
			return none, err
		}
		found, permit, err := c.Exists(dir + "/" + p.node)
		if err != nil || !found || permit.EphemeralOwner != waiter.EphemeralOwner || permit.Czxid < waiter.Czxid {
			return none, err
		}
		return p, nil
	}
	return none, nil
}

// readHoldings returns the holds of a lock, sorted by token.
func (s *Store) readHoldings(c *conn, name string) ([]driver.Holding, error) {
	for {
		l, err := s.readState(c, name)
		if err != nil {
			return nil, err
		}
		if m := l.resting; m != nil {
			return []driver.Holding{{
				Name: name, Key: l.dir, Kind: driver.Mutex, Owner: m.owner, Client: m.client(m.owner), Token: m.Token,
				Since: m.start, Left: time.Until(m.end), Resting: true, Waiters: len(l.waiters),
			}}, nil
		}
		hs, err := describeAll(l.holders, func(t ticket) (driver.Holding, error) { return c.describeHolder(l, t) })
		if err != nil || len(hs) > 0 || len(l.holders) == 0 { // otherwise the holders have changed
			slices.SortStableFunc(hs, func(a, b driver.Holding) int { return cmp.Compare(a.Token, b.Token) })
			return hs, err
		}
	}
}

// Tickets implements [driver.Store].
func (s *Store) Tickets(ctx context.Context, name string) ([]driver.Ticket, error) {
	return call(ctx, s, func(c *conn) ([]driver.Ticket, error) {
		if err := c.Barrier(); err != nil {
			return nil, err
		}
		l, err := s.readState(c, name)
		if err != nil {
			return nil, err
		}
		waiters := l.waiters[:min(len(l.waiters), driver.MaxTickets)]
		return describeAll(waiters, func(t ticket) (driver.Ticket, error) { return c.describeWaiter(l, t) })
	})
}

// describeAll describes nodes concurrently, and omits those for which that gives zk.ErrNoNode.
func describeAll[N, T any](nodes []N, describe func(N) (T, error)) (found []T, _ error) {
	results, errs := make([]T, len(nodes)), make([]error, len(nodes))
	forEach(len(nodes), func(i int) { results[i], errs[i] = describe(nodes[i]) })
	for i, err := range errs {
		if err == nil {
			found = append(found, results[i])
		} else if err != zk.ErrNoNode {
			return nil, err
		}
	}
	return found, nil
}

func (c *conn) describeHolder(l lockState, t ticket) (driver.Holding, error) {
	data, stat, err := c.Get(l.dir + "/" + t.node)
	if err != nil {
		return driver.Holding{}, err
	}
	h := driver.Holding{
		Name: l.name, Key: l.dir, Kind: t.kind(), Owner: t.owner, Left: -1, Session: stat.EphemeralOwner != 0,
		Foreign: t.foreign(), Waiters: len(l.waiters), Permits: t.permits, Capacity: t.capacity,
	}
	h.Unrecognized = h.Foreign && h.Session && !lockNode().MatchString(t.node) // Break refuses a persistent node
	data, h.Revoked = bytes.CutPrefix(data, []byte(revokeMessage))
	switch {
	case t.twin != "":
		if data, stat, err = c.Get(l.dir + "/" + t.twin); err != nil {
			return driver.Holding{}, err
		}
		r := decodeRecord(data)
		h.Client, h.Token, h.Since = r.client(t.owner), cmp.Or(r.Token, stat.Czxid), time.UnixMilli(stat.Mtime)
	case t.capacity > 0:
		h.Client, h.Token, h.Since = decodeRecord(data).client(t.owner), stat.Czxid, time.UnixMilli(stat.Ctime)
	}
	return h, nil
}

func (c *conn) describeWaiter(l lockState, t ticket) (driver.Ticket, error) {
	data, stat, err := c.Get(l.dir + "/" + cmp.Or(t.twin, t.node))
	if err != nil {
		return driver.Ticket{}, err
	}
	w := driver.Ticket{Kind: t.kind(), Owner: t.owner, Since: time.UnixMilli(stat.Ctime), Foreign: t.foreign(), Permits: t.permits}
	if t.twin != "" || t.capacity > 0 {
		w.Client = decodeRecord(data).client(t.owner)
	}
	return w, nil
}
