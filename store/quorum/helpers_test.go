package quorum_test

import (
	"context"
	"errors"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/driver/drivertest"
	"github.com/holdfast-go/holdfast/store/memstore"
	"github.com/holdfast-go/holdfast/store/quorum"
)

// memQuorum is a set of memory servers for tests in a synctest bubble.
type memQuorum struct {
	*testing.T
	servers []*memstore.Server
}

func newMemQuorum(t *testing.T, n int) *memQuorum {
	q := &memQuorum{T: t}
	for range n {
		q.servers = append(q.servers, memstore.NewServer())
	}
	return q
}

// stores returns a store for each server.
func (q *memQuorum) stores() (all []driver.Store) {
	for _, s := range q.servers {
		all = append(all, s.Store())
	}
	return all
}

// client returns a new client and its fault-injecting link to each server.
func (q *memQuorum) client(o *quorum.Options) (*holdfast.Client, []*drivertest.Faulty) {
	q.Helper()
	if o == nil {
		o = &quorum.Options{}
	}
	var links []*drivertest.Faulty
	var stores []driver.Store
	for _, s := range q.servers {
		link := drivertest.NewFaulty(s.Store())
		links, stores = append(links, link), append(stores, link)
	}
	c, err := quorum.New(stores, o)
	if err != nil {
		q.Fatalf("New: %v", err)
	}
	q.Cleanup(func() {
		ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
		defer cancel()
		if err := c.Close(ctx); err != nil {
			q.Errorf("Close: %v", err)
		}
	})
	return c, links
}

// lock acquires a lock that must be free.
func (q *memQuorum) lock(c *holdfast.Client, name string, o *holdfast.MutexOptions) *holdfast.Lease {
	q.Helper()
	lease, err := c.Mutex(name, o).TryLock(q.Context())
	if err != nil {
		q.Fatalf("TryLock: %v", err)
	}
	return lease
}

func (q *memQuorum) unlock(l *holdfast.Lease) {
	q.Helper()
	if err := l.Unlock(); err != nil {
		q.Errorf("Unlock: %v", err)
	}
}

// wantHeld fails the test unless TryLock returns ErrHeld.
func (q *memQuorum) wantHeld(c *holdfast.Client, name string) {
	q.Helper()
	if l, err := c.Mutex(name, nil).TryLock(q.Context()); !errors.Is(err, holdfast.ErrHeld) {
		q.Fatalf("TryLock = token %d, %v; want ErrHeld", l.Token(), err)
	}
}

// wantEmpty fails the test if any server has a hold.
func (q *memQuorum) wantEmpty() {
	q.Helper()
	for i, s := range q.servers {
		if hs, err := s.Store().Inspect(q.Context(), ""); err != nil || len(hs) > 0 {
			q.Errorf("node %d: Inspect = %+v, %v; want no holds", i+1, hs, err)
		}
	}
}

// node returns a direct connection to server i.
func (q *memQuorum) node(i int) driver.Proposer { return q.servers[i].Store().(driver.Proposer) }

// expire ends a hold on server i, as a forward step of its clock would.
func (q *memQuorum) expire(i int, name string) {
	q.Helper()
	s := q.servers[i].Store()
	hs, err := s.Inspect(q.Context(), name)
	if err != nil || len(hs) != 1 {
		q.Fatalf("node %d: Inspect = %+v, %v; want one hold", i+1, hs, err)
	}
	if err := s.Break(q.Context(), name, hs[0].Owner, hs[0].Token, true); err != nil {
		q.Fatalf("Break: %v", err)
	}
}
