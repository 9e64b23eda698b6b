package zkstore

import (
	"context"
	"slices"
	"strconv"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/testutil"
)

// overwrite returns a Put that succeeds unless a later version exists.
func overwrite(name string, version int64, ttl time.Duration) driver.Put {
	return driver.Put{Name: name, IfAtMost: version, Version: version, Data: []byte("data " + strconv.FormatInt(version, 10)), TTL: ttl}
}

func put(tb testing.TB, s *Store, name string, version int64, ttl time.Duration) {
	tb.Helper()
	if v, err := s.Put(tb.Context(), overwrite(name, version, ttl)); err != nil || v.Version != version {
		tb.Fatalf("Put returned %+v, %v", v, err)
	}
}

func get(tb testing.TB, s *Store, name string) driver.Value {
	tb.Helper()
	v, err := s.Get(tb.Context(), name)
	check(tb, err)
	return v
}

func TestStoredFormatOfValue(t *testing.T) {
	p := newPlace(t)
	s := openStore(t, p.url)
	put(t, s, "a/b", 7, time.Minute)
	data, stat, err := p.Get(p.root + "/%values/a%2Fb")
	if err != nil || string(data) != "7 60000\ndata 7" || stat.EphemeralOwner != 0 {
		t.Errorf("the node is %q, %+v, %v", data, stat, err)
	}
	if children := p.children(""); !slices.Equal(children, []string{valuesNode}) {
		t.Errorf("the path has the children %q", children)
	}
	grant(t, s, request(valuesNode))
	put(t, s, generationNode, 1, 0)
	if hs, err := s.Inspect(t.Context(), ""); err != nil || len(hs) != 1 {
		t.Errorf("Inspect returned %+v, %v; want one hold", hs, err)
	}
	check(t, errOf(p.Set(s.valuePath("a/b"), []byte("other"), -1)))
	wantError(t, errOf(s.Get(t.Context(), "a/b")), driver.ErrCorrupt, "/%values/a%2Fb")
	if vs, err := s.Values(t.Context()); err != nil || len(vs) != 1 || vs[0].Name != generationNode {
		t.Errorf("Values returned %+v, %v; want only the readable one", vs, err)
	}
}

func TestExpiredValuesAreSwept(t *testing.T) {
	p := newPlace(t)
	s := openStore(t, p.url)
	put(t, s, "live", 1, long)
	put(t, s, "forever", 1, 0)
	put(t, s, "expired", 1, time.Millisecond)
	testutil.Eventually(t, "the value is swept", func() bool {
		job := openStore(t, p.url)
		put(t, job, "other", 1, long)
		check(t, job.Close(t.Context()))
		return get(t, s, "expired").Version == 0
	})
	if vs, err := s.Values(t.Context()); err != nil || len(vs) != 3 {
		t.Errorf("Values returned %+v, %v; want three", vs, err)
	}
}

// The new node has the same node version as the one that the late write has read.
func TestLateWriteSparesRecreatedValue(t *testing.T) {
	future := time.Now().Add(time.Hour).UnixMilli()
	for name, late := range map[string]func(*testing.T, *Store){
		"put":   func(t *testing.T, s *Store) { _, _ = s.Put(t.Context(), overwrite("k", 2, 0)) },
		"sweep": func(_ *testing.T, s *Store) { _ = s.deleteExpiredValues(current(s), []string{"k"}, future) },
	} {
		t.Run(name, func(t *testing.T) {
			p := newPlace(t)
			link, url := p.link()
			slow, s := openStore(t, url), openStore(t, p.url)
			check(t, slow.Ping(t.Context()))
			put(t, s, "k", 1, long)
			link.HoldReplies(valuesNode + "/k")
			result := start(t, func() error { late(t, slow); return nil })
			link.WaitReply(t, valuesNode+"/k")
			check(t, s.deleteExpiredValues(current(s), []string{"k"}, future))
			put(t, s, "k", 3, 0)
			link.Resume()
			check(t, result())
			if v := get(t, s, "k"); v.Version != 3 {
				t.Errorf("the value is %+v, want version 3", v)
			}
		})
	}
}

func TestValueWrittenBetweenReadAndWatch(t *testing.T) {
	p := newPlace(t)
	link, url := p.link()
	waiter, s := openStore(t, url), openStore(t, p.url)
	check(t, waiter.Ping(t.Context()))
	for version := range int64(2) { // the first write creates the node
		link.ClearHistory()
		link.HoldReplies(valuesNode + "/k")
		result := start(t, func() error { return waiter.WaitValue(context.Background(), "k", version) })
		link.WaitReply(t, valuesNode+"/k")
		put(t, s, "k", version+1, 0)
		link.Resume()
		check(t, result())
	}
}
