package quorum_test

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/driver/drivertest"
	"github.com/holdfast-go/holdfast/store/quorum"
)

// valueStore returns a store for the servers and its link to each.
func (q *memQuorum) valueStore() (s *quorum.Store, links []*drivertest.Faulty) {
	q.Helper()
	stores := q.stores()
	for i := range stores {
		links = append(links, drivertest.NewFaulty(stores[i]))
		stores[i] = links[i]
	}
	s, err := quorum.NewStore(stores, nil)
	if err != nil {
		q.Fatalf("NewStore: %v", err)
	}
	q.Cleanup(func() { s.Close(context.Background()) })
	return s, links
}

// overwrite returns a Put for "k" that succeeds unless a later version exists.
func overwrite(version int64, data string) driver.Put {
	return driver.Put{Name: "k", IfAtMost: version, Version: version, Data: []byte(data), TTL: time.Hour}
}

// putOn writes a value to the given servers only.
func (q *memQuorum) putOn(p driver.Put, servers ...int) {
	q.Helper()
	for _, i := range servers {
		if _, err := q.servers[i].Store().(driver.ValueStore).Put(q.Context(), p); err != nil {
			q.Fatalf("Put: %v", err)
		}
	}
}

func TestValueIsReadFromEveryMajority(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		q := newMemQuorum(t, 3)
		s, links := q.valueStore()
		q.putOn(overwrite(1, "old"), 0, 1, 2)
		for _, p := range []driver.Put{overwrite(1, "rewritten"), overwrite(2, "new")} {
			time.Sleep(time.Minute)
			q.putOn(p, 1, 2)
			for i, slow := range links {
				slow.Freeze()
				began := time.Now()
				v, err := s.Get(t.Context(), "k")
				if err != nil || string(v.Data) != string(p.Data) || v.Age != 0 {
					t.Errorf("without node %d, Get = %+v, %v; want %q", i+1, v, err, p.Data)
				}
				vs, err := s.Values(t.Context())
				if err != nil || len(vs) != 1 || string(vs[0].Data) != string(p.Data) {
					t.Errorf("without node %d, Values = %+v, %v; want %q", i+1, vs, err, p.Data)
				}
				if d := time.Since(began); d > 0 {
					t.Errorf("the reads waited %v for node %d", d, i+1)
				}
				slow.Thaw()
			}
		}
	})
}

func TestValueRewrittenWithinOneInstantIsRead(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		q := newMemQuorum(t, 3)
		s, links := q.valueStore()
		q.putOn(overwrite(1, "old"), 0, 1, 2)
		q.putOn(overwrite(1, "rewritten"), 1, 2)
		links[2].Freeze()
		time.AfterFunc(time.Millisecond, links[2].Thaw)
		if v, err := s.Get(t.Context(), "k"); err != nil || string(v.Data) != "rewritten" {
			t.Errorf("Get = %q, %v; want the majority's copy", v.Data, err)
		}
		if vs, err := s.Values(t.Context()); err != nil || len(vs) != 1 || string(vs[0].Data) != "rewritten" {
			t.Errorf("Values = %+v, %v; want the majority's copy", vs, err)
		}
	})
}

func TestPutNeedsMajority(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		q := newMemQuorum(t, 3)
		s, links := q.valueStore()
		links[2].Freeze()
		began := time.Now()
		if v, err := s.Put(t.Context(), overwrite(1, "a")); err != nil || v.Version != 1 || time.Since(began) > 0 {
			t.Errorf("with a frozen node, Put = %+v, %v after %v", v, err, time.Since(began))
		}

		q.putOn(overwrite(2, "b"), 0)
		if v, err := s.Put(t.Context(), driver.Put{Name: "k", IfAtMost: 1, Version: 3, Data: []byte("c")}); err != nil || v.Version != 2 {
			t.Errorf("a Put that only one node accepts = %+v, %v; want version 2", v, err)
		}

		links[1].Freeze()
		if _, err := s.Put(t.Context(), overwrite(4, "d")); !errors.Is(err, holdfast.ErrNoQuorum) || !errors.Is(err, driver.ErrUnknown) {
			t.Errorf("Put on a minority: %v, want ErrNoQuorum and ErrUnknown", err)
		}
		if _, err := s.Get(t.Context(), "k"); !errors.Is(err, holdfast.ErrNoQuorum) {
			t.Errorf("Get from a minority: %v, want ErrNoQuorum", err)
		}
	})
}

// The nodes have the versions 1, 2 and 3, or one is down. A caller that has read 2 or 3 must
// sleep until a majority has a later one.
func TestWaitValueIgnoresDisagreement(t *testing.T) {
	for _, c := range []struct {
		version int64
		down    bool
	}{{2, false}, {3, false}, {2, true}} {
		synctest.Test(t, func(t *testing.T) {
			q := newMemQuorum(t, 3)
			s, links := q.valueStore()
			for i := range q.servers {
				q.putOn(overwrite(int64(i+1), "a"), i)
			}
			if c.down {
				links[2].Freeze()
			}
			done := make(chan error, 1)
			go func() { done <- s.WaitValue(t.Context(), "k", c.version) }()
			time.Sleep(time.Minute)
			if len(done) > 0 {
				t.Fatalf("%+v: WaitValue returned %v without a write", c, <-done)
			}
			if calls := links[0].Calls(); len(calls) > 3 {
				t.Errorf("%+v: the lagging node got %d requests", c, len(calls))
			}
			q.putOn(overwrite(4, "b"), 0, 1)
			synctest.Wait()
			if len(done) == 0 || <-done != nil {
				t.Errorf("%+v: a write to a majority did not wake WaitValue", c)
			}
		})
	}
}

func TestNodeWithoutValues(t *testing.T) {
	type voter interface {
		driver.Store
		driver.Proposer
	}
	stores := newMemQuorum(t, 3).stores()
	stores[1] = struct{ voter }{stores[1].(voter)}
	s, err := quorum.NewStore(stores, nil)
	if err != nil {
		t.Fatal(err)
	}
	defer s.Close(t.Context())
	if _, err := s.Get(t.Context(), "k"); s.Profile().Values != driver.NoValues || !errors.Is(err, driver.ErrRefused) {
		t.Errorf("the profile has Values %v, and Get returned %v", s.Profile().Values, err)
	}
}
