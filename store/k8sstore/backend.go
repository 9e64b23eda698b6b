package k8sstore

import (
	"context"
	"fmt"
	"net/http"
	"net/url"
	"sync/atomic"
	"time"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/store/k8sstore/internal/api"
	"github.com/holdfast-go/holdfast/store/kvstore"
)

// backend implements kvstore.Backend on the Leases of one namespace.
type backend struct {
	api       *api.Client
	namespace string
	probed    atomic.Bool // see confirmNamespace
}

func (b *backend) leases() string {
	return "/apis/coordination.k8s.io/v1/namespaces/" + b.namespace + "/leases"
}

func (b *backend) Info() kvstore.Info {
	return kvstore.Info{
		Name: "kubernetes", Resolution: time.Second, Weak: []driver.Weakness{driver.ForeignHasNoToken},
		PingKey: pingKey, Place: "namespace " + b.namespace + " at " + b.api.Server,
	}
}

// Get sends no resourceVersion, so the server reads from etcd and not from its cache.
func (b *backend) Get(ctx context.Context, key string) (kvstore.Item, error) {
	var l lease
	now, err := b.api.Do(ctx, http.MethodGet, b.leases()+"/"+key, nil, &l)
	switch {
	case key == pingKey && api.LacksRight(err) && b.mayReadSome(ctx):
		return kvstore.Item{Key: key, Now: now}, nil // A Role for named locks need not cover this key.
	case err != nil && !api.NoLease(err):
		return kvstore.Item{}, err
	case now.IsZero():
		return kvstore.Item{}, fmt.Errorf("%w: the reply has no Date header, which tokens need; make the proxy pass it on", driver.ErrRefused)
	case err != nil:
		return kvstore.Item{Key: key, Now: now}, b.confirmNamespace(ctx)
	}
	return l.item(key, now)
}

func (b *backend) Put(ctx context.Context, w kvstore.Write) (kvstore.Item, error) {
	method, path := http.MethodPut, b.leases()+"/"+w.Old.Key
	if w.Old.Version == "" {
		method, path = http.MethodPost, b.leases()
	}
	var l lease
	now, err := b.api.Do(ctx, method, path, leaseOf(w.Old).edit(w), &l)
	if err != nil {
		return kvstore.Item{}, writeError(err)
	}
	item, err := l.item(w.Old.Key, now)
	if err == nil && (string(item.Data) != string(w.Data) || item.Foreign != nil && !w.KeepForeign) {
		return kvstore.Item{}, fmt.Errorf("%w: the cluster changed what was written to the Lease %s; exempt Leases from the admission webhook or policy that does so", driver.ErrRefused, w.Old.Key)
	}
	return item, err
}

// Delete removes only the record from a Lease that another program created or holds. It does the
// same if there is a finalizer, which could put off the deletion until the lock is held again.
func (b *backend) Delete(ctx context.Context, old kvstore.Item) error {
	m := leaseOf(old).Metadata
	if old.Version == "" {
		return kvstore.ErrConflict
	}
	if m.Annotations[createdNote] == "" || old.Foreign != nil || len(m.Finalizers) > 0 {
		_, err := b.Put(ctx, kvstore.Write{Old: old, KeepForeign: true})
		return err
	}
	options := object{"preconditions": object{"uid": m.UID, "resourceVersion": m.ResourceVersion}}
	_, err := b.api.Do(ctx, http.MethodDelete, b.leases()+"/"+old.Key, options, nil)
	return writeError(err)
}

func writeError(err error) error {
	if api.Status(err) == http.StatusConflict || api.NoLease(err) {
		return kvstore.ErrConflict
	}
	return err
}

func (b *backend) List(ctx context.Context, space kvstore.Space, cursor string) (kvstore.Page, error) {
	query := url.Values{"labelSelector": {spaceLabel + "=" + string(space)}, "limit": {"100"}, "continue": {cursor}}
	var list struct {
		Kind     string
		Metadata struct{ Continue string }
		Items    []lease
	}
	now, err := b.api.Do(ctx, http.MethodGet, b.leases()+"?"+query.Encode(), nil, &list)
	if err != nil {
		return kvstore.Page{}, err
	}
	if list.Kind != "LeaseList" {
		return kvstore.Page{}, api.ErrNotKubernetes
	}
	page := kvstore.Page{Now: now, Next: list.Metadata.Continue}
	for _, l := range list.Items {
		if item, err := l.item(l.Metadata.Name, now); err == nil && spaceOf(item.Key) == space {
			page.Items = append(page.Items, item)
		}
	}
	if len(list.Items) == 0 {
		err = b.confirmNamespace(ctx)
	}
	return page, err
}

func (b *backend) Close(context.Context) error {
	b.api.Close()
	return nil
}
