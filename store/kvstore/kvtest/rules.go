package kvtest

import (
	"bytes"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/store/kvstore"
)

var rules = []struct {
	name  string
	check func(*testing.T, kvstore.Backend)
}{
	{"keys", checkKeys},
	{"conditions", checkConditions},
	{"race", checkRace},
	{"size", checkSize},
	{"delete", checkDelete},
	{"list", checkList},
	{"watch", checkWatch},
}

const name = "kvtest"

// newWrite returns a write that replaces the present item of a name.
func newWrite(t *testing.T, b kvstore.Backend, space kvstore.Space, name string) kvstore.Write {
	t.Helper()
	key := b.Key(space, name)
	old, err := b.Get(t.Context(), key)
	if err != nil || old.Key != key || old.Now.IsZero() {
		t.Fatalf("Get(%q) returned the key %q, the time %v and the error %v", key, old.Key, old.Now, err)
	}
	return kvstore.Write{Old: old, Space: space, Name: name, Data: newData("")}
}

func newData(padding string) []byte {
	return fmt.Appendf(nil, `{"holdfast":1,"name":%q}`, rand.Text()+padding)
}

// mustPut sends w and reads it back.
func mustPut(t *testing.T, b kvstore.Backend, w kvstore.Write) kvstore.Item {
	t.Helper()
	item, err := b.Put(t.Context(), w)
	if err != nil || item.Key != w.Old.Key || item.Version == "" || item.Version == w.Old.Version {
		t.Fatalf("Put returned the key %q, the version %q after %q, and the error %v", item.Key, item.Version, w.Old.Version, err)
	}
	if got := newWrite(t, b, w.Space, w.Name).Old; got.Version != item.Version || !bytes.Equal(got.Data, w.Data) {
		t.Fatalf("Get returned %.80q with version %q, want %.80q with %q", got.Data, got.Version, w.Data, item.Version)
	}
	return item
}

func mustConflict(t *testing.T, b kvstore.Backend, w kvstore.Write, what string) {
	t.Helper()
	w.Data = newData("")
	if _, err := b.Put(t.Context(), w); !errors.Is(err, kvstore.ErrConflict) {
		t.Fatalf("Put %s returned %v, want ErrConflict", what, err)
	}
}

func checkKeys(t *testing.T, b kvstore.Backend) {
	long := strings.Repeat("x", driver.MaxNameBytes-1)
	for _, space := range []kvstore.Space{kvstore.Locks, kvstore.Values} {
		for _, name := range []string{"a", "A", "a ", "á", "a/", "a/b", "a%2Fb", "./a", "..", "$a", "a?b#c", "a+b", "a b", long + "1", long + "2"} {
			w := newWrite(t, b, space, name)
			if w.Old.Version != "" || w.Old.Data != nil {
				t.Fatalf("the new name %.20q in %s has another name's item", name, space)
			}
			mustPut(t, b, w)
		}
	}
}

func checkConditions(t *testing.T, b kvstore.Backend) {
	w := newWrite(t, b, kvstore.Locks, name)
	first := mustPut(t, b, w)
	mustConflict(t, b, w, "for an absent key that now exists")
	w.Old, w.Data = first, newData("")
	mustPut(t, b, w)
	mustConflict(t, b, w, "with an old version")
}

func checkRace(t *testing.T, b kvstore.Backend) {
	for range 5 {
		ctx, cancel := context.WithTimeout(t.Context(), 5*time.Second)
		base := newWrite(t, b, kvstore.Locks, name)
		var wins atomic.Int32
		var wg sync.WaitGroup
		for range 8 {
			w := base
			w.Data = newData("")
			wg.Go(func() {
				if _, err := b.Put(ctx, w); err == nil {
					wins.Add(1)
				}
			})
		}
		wg.Wait()
		cancel()
		if wins.Load() > 1 {
			t.Fatalf("%d concurrent writes replaced the same version", wins.Load())
		}
	}
}

func checkSize(t *testing.T, b kvstore.Backend) {
	w := newWrite(t, b, kvstore.Locks, name)
	w.Data = newData(strings.Repeat("x", kvstore.MaxRecordBytes-len(w.Data)))
	mustPut(t, b, w)
}

func checkDelete(t *testing.T, b kvstore.Backend) {
	first := mustPut(t, b, newWrite(t, b, kvstore.Locks, name))
	second := mustPut(t, b, newWrite(t, b, kvstore.Locks, name))
	err := b.Delete(t.Context(), first)
	late := newWrite(t, b, kvstore.Locks, name)
	switch {
	case late.Old.Version != second.Version:
		t.Fatalf("Delete with an old version removed the item")
	case errors.Is(err, errors.ErrUnsupported):
		return
	case !errors.Is(err, kvstore.ErrConflict):
		t.Fatalf("Delete with an old version returned %v, want ErrConflict", err)
	}
	if err := b.Delete(t.Context(), second); err != nil {
		t.Fatalf("Delete: %v", err)
	}
	mustConflict(t, b, late, "with the version of a deleted item")
	if v := mustPut(t, b, newWrite(t, b, kvstore.Locks, name)).Version; v == first.Version || v == second.Version {
		t.Fatalf("the version %q came again after a deletion", v)
	}
}

func checkList(t *testing.T, b kvstore.Backend) {
	mustPut(t, b, newWrite(t, b, kvstore.Values, name))
	want := map[string]kvstore.Item{}
	for i := range 10 {
		item := mustPut(t, b, newWrite(t, b, kvstore.Locks, fmt.Sprint("a/b ", i)))
		want[item.Key] = item
	}
	for cursor, more := "", true; more; {
		p, err := b.List(t.Context(), kvstore.Locks, cursor)
		if err != nil || p.Now.IsZero() && len(p.Items) > 0 {
			t.Fatalf("List returned the time %v and the error %v", p.Now, err)
		}
		for _, got := range p.Items {
			if w, ok := want[got.Key]; !ok || got.Version != w.Version || !p.Partial && !bytes.Equal(got.Data, w.Data) {
				t.Fatalf("List returned %q with %q and version %q, want %q and %q", got.Key, got.Data, got.Version, w.Data, w.Version)
			}
			delete(want, got.Key)
		}
		cursor, more = p.Next, p.Next != ""
	}
	if len(want) > 0 {
		t.Fatalf("List left out %d items", len(want))
	}
}

func checkWatch(t *testing.T, b kvstore.Backend) {
	watcher, ok := b.(kvstore.Watcher)
	if !ok {
		t.Skip("not applicable: the backend is no Watcher")
	}
	w := newWrite(t, b, kvstore.Locks, name)
	want := mustPut(t, b, w)
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	items, ended := make(chan kvstore.Item, 100), make(chan error, 1)
	go func(key string) { ended <- watcher.Watch(ctx, key, func(item kvstore.Item) { items <- item }) }(want.Key)
	for seen := 0; seen < 3; {
		select {
		case err := <-ended:
			if errors.Is(err, driver.ErrRefused) {
				t.Skipf("not applicable: %v", err)
			}
			t.Fatalf("Watch returned %v after %d items", err, seen)
		case item := <-items:
			if item.Version == want.Version && bytes.Equal(item.Data, w.Data) {
				w.Old, w.Data = item, newData("")
				want = mustPut(t, b, w)
				seen++
			}
		}
	}
	cancel()
	<-ended
}
