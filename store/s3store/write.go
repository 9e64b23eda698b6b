package s3store

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"net/http"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/store/internal/storeutil"
	"github.com/holdfast-go/holdfast/store/kvstore"
)

// Some servers refuse an If-Match that holds, so that a lock could never be renewed or released.
// So a client grants nothing until an update has succeeded. Usually that is the grant itself.

// updateObjects is the number of scratch objects for clients that start with a new name. They
// cannot share one, because some servers stall concurrent writes to an object.
const updateObjects = 256

// errUnmet is a conflict that the server has found by comparing ETags.
var errUnmet = fmt.Errorf("%w", kvstore.ErrConflict)

func (b *backend) Put(ctx context.Context, w kvstore.Write) (kvstore.Item, error) {
	if w.Old.Version != "" {
		return b.update(ctx, w)
	}
	if err := b.matches(ctx); err != nil {
		return kvstore.Item{}, err
	}
	return b.form.Load().put(ctx, w)
}

// probeMatch updates a scratch object, unless an update has already succeeded.
func (b *backend) probeMatch(ctx context.Context) (err error) {
	for tries := 0; !b.updated.Load(); tries++ {
		if tries == 5 {
			return storeutil.Temporary("other clients are writing the objects in %s", b.prefix+checksFolder)
		}
		key := b.probeKey(fmt.Sprint("update-", rand.N(updateObjects)))
		w := kvstore.Write{Old: kvstore.Item{Key: key}, Data: []byte(probeBody)}
		if w.Old, err = b.form.Load().put(ctx, w); err == errUnmet {
			w.Old, err = b.Get(ctx, key)
		}
		if err == nil && w.Old.Version != "" {
			_, err = b.update(ctx, w)
		}
		if err != nil && !errors.Is(err, kvstore.ErrConflict) {
			return err
		}
	}
	return nil
}

// update replaces an object. Until that has worked once, it checks whether a conflict is real.
func (b *backend) update(ctx context.Context, w kvstore.Write) (kvstore.Item, error) {
	for range 2 {
		proven, f := b.updated.Load(), b.form.Load()
		item, err := f.put(ctx, w)
		if err == nil {
			b.form.Store(f)
			b.updated.Store(true)
		}
		if err != errUnmet || proven {
			return item, err
		}
		if now, err := b.Get(ctx, w.Old.Key); err != nil || now.Version != w.Old.Version {
			return kvstore.Item{}, kvstore.ErrConflict
		}
		b.form.Store(f.other)
	}
	return kvstore.Item{}, unusable("the server refuses an update although its If-Match is right")
}

func (f *etagForm) put(ctx context.Context, w kvstore.Write) (kvstore.Item, error) {
	if err := f.checkWrites(ctx); err != nil {
		return kvstore.Item{}, err
	}
	// MinIO would bring a deleted lock back, and its holder would never learn of the gap.
	if w.Cached && w.Old.Version != "" && f.recreates.Load() {
		if item, err := f.Get(ctx, w.Old.Key); err != nil || item.Version != w.Old.Version {
			return kvstore.Item{}, cmp.Or(err, kvstore.ErrConflict)
		}
	}
	r, err := f.change(ctx, http.MethodPut, w.Old, w.Data)
	if err != nil {
		return kvstore.Item{}, err
	}
	return r.item(w.Data, driver.ErrUnknown)
}

func (b *backend) Delete(ctx context.Context, old kvstore.Item) error {
	f := b.form.Load()
	if err := f.deletes(ctx); err != nil {
		return err
	}
	if old.Version == "" {
		return kvstore.ErrConflict // the request would have no condition
	}
	_, err := f.change(ctx, http.MethodDelete, old, nil)
	return err
}

// change sends a conditional write, and returns its reply if it succeeded.
func (f *etagForm) change(ctx context.Context, method string, old kvstore.Item, data []byte) (*reply, error) {
	r, err := f.send(ctx, request{method: method, key: old.Key, version: old.Version, quote: f.quote, body: data})
	switch {
	case err != nil:
		return nil, err
	case r.unmet():
		return nil, errUnmet
	case r.raced():
		return nil, kvstore.ErrConflict
	case !r.OK():
		return nil, f.explain(r)
	}
	return r, nil
}
