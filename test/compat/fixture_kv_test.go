//go:build linux || darwin || freebsd

package compat

import (
	"context"
	"crypto/rand"
	"crypto/sha256"
	"fmt"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/store/kvstore"
)

// checkRecordsWithoutServer lets the gate check the records that Kubernetes, S3 and MongoDB
// share. Their keys and envelopes need the servers of the soak.
func checkRecordsWithoutServer(t *testing.T, f fixture) {
	b := &mapBackend{items: map[string]kvstore.Item{}}
	for _, d := range f.Documents {
		b.items[d.Key] = kvstore.Item{Key: d.Key, Data: []byte(d.restored(t, f).Record), Version: rand.Text()}
	}
	c, err := holdfast.New(kvstore.New(b, nil), &holdfast.Options{Timeout: testutil.Timeout})
	must(t, err)
	t.Cleanup(func() { must(t, c.Close(context.Background())) })
	checkStore(t, c, storeKind{lacks: kvLacks}, store{base: tokenBase}, f)
}

// A mapBackend is a kvstore.Backend in memory, with the keys of the MongoDB store.
type mapBackend struct {
	mu    sync.Mutex
	items map[string]kvstore.Item
}

func (*mapBackend) Info() kvstore.Info { return kvstore.Info{Name: "map"} }

func (*mapBackend) Key(space kvstore.Space, name string) string {
	return fmt.Sprintf("%s/%x", space, sha256.Sum256([]byte(name)))
}

func (b *mapBackend) Get(_ context.Context, key string) (kvstore.Item, error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	item := b.items[key]
	item.Key, item.Now = key, time.Now()
	return item, nil
}

func (b *mapBackend) Put(_ context.Context, w kvstore.Write) (kvstore.Item, error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.items[w.Old.Key].Version != w.Old.Version {
		return kvstore.Item{}, kvstore.ErrConflict
	}
	item := kvstore.Item{Key: w.Old.Key, Data: w.Data, Version: rand.Text(), Now: time.Now()}
	b.items[item.Key] = item
	return item, nil
}

func (b *mapBackend) Delete(_ context.Context, old kvstore.Item) error {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.items[old.Key].Version != old.Version {
		return kvstore.ErrConflict
	}
	delete(b.items, old.Key)
	return nil
}

func (b *mapBackend) List(_ context.Context, space kvstore.Space, _ string) (kvstore.Page, error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	page := kvstore.Page{Now: time.Now()}
	for key, item := range b.items {
		if strings.HasPrefix(key, string(space)+"/") {
			page.Items = append(page.Items, item)
		}
	}
	return page, nil
}
