package k8sstore

import (
	"cmp"
	"context"
	"net/http"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/lockerr"
	"github.com/holdfast-go/holdfast/store/internal/storeutil"
	"github.com/holdfast-go/holdfast/store/k8sstore/internal/api"
	"github.com/holdfast-go/holdfast/store/k8sstore/internal/kubeconfig"
	"github.com/holdfast-go/holdfast/store/kvstore"
)

func init() {
	holdfast.Register("kubernetes", Open)
	holdfast.Register("k8s", Open)
}

// Options configures [New]. A nil *Options selects the defaults.
type Options struct {
	// ObservedExpiry turns off expiry by the server's clock, as expiry=observed does in a URL.
	ObservedExpiry bool

	// Client configures the lock client.
	Client holdfast.Options
}

// Open returns a client for the namespace at url. It waits for the kubeconfig's exec plugin,
// if there is one. Unless o.NoPing is set, it then checks that the server responds. The context
// applies only to those two steps.
func Open(ctx context.Context, url string, o *holdfast.Options) (*holdfast.Client, error) {
	c, err := parseURL(url)
	if err != nil {
		return nil, err
	}
	opts := storeutil.ClientOptions(url, o)
	opts.Timeout = cmp.Or(opts.Timeout, c.timeout)
	c.timeout = opts.Timeout
	b, err := c.open(ctx)
	if err != nil {
		return nil, err
	}
	return storeutil.Open(ctx, kvstore.New(b, &kvstore.Options{ObservedExpiry: c.observed}), &opts)
}

func (c config) open(ctx context.Context) (*backend, error) {
	cluster, err := kubeconfig.Load(c.query)
	if err != nil {
		return nil, err
	}
	namespace := cmp.Or(c.namespace, cluster.Namespace)
	if err := checkNamespace(namespace); err != nil {
		return nil, err
	}
	source, err := kubeconfig.Open(ctx, cluster)
	if err != nil {
		return nil, err
	}
	return &backend{api: &api.Client{Source: source, Server: cluster.Server, Timeout: c.timeout}, namespace: namespace}, nil
}

// New returns a lock client for a namespace of the API server at the URL server. The HTTP client
// must add the credentials: with client-go, pass rest.HTTPClientFor(config) and config.Host.
// New sends no request, and closing the lock client leaves the HTTP client's connections open.
// Open one client, share it, and close it when done.
//
// If the transport has MaxConnsPerHost, give Holdfast one of its own, because locks are lost if
// the application keeps all connections busy for most of a TTL.
func New(client *http.Client, server, namespace string, o *Options) (*holdfast.Client, error) {
	s, err := NewStore(client, server, namespace, o)
	if err != nil {
		return nil, err
	}
	return holdfast.New(s, &cmp.Or(o, &Options{}).Client)
}

// NewStore is like [New], but returns the store. Of Options.Client, only Timeout applies.
func NewStore(client *http.Client, server, namespace string, o *Options) (*kvstore.Store, error) {
	if client == nil {
		return nil, lockerr.Invalid("the HTTP client is nil; pass one that adds the cluster's credentials")
	}
	server, err := kubeconfig.ParseServer(server)
	if err = cmp.Or(err, checkNamespace(namespace)); err != nil {
		return nil, err
	}
	o = cmp.Or(o, &Options{})
	b := &backend{api: &api.Client{Source: kubeconfig.Borrow(client), Server: server, Timeout: o.Client.Timeout}, namespace: namespace}
	return kvstore.New(b, &kvstore.Options{ObservedExpiry: o.ObservedExpiry}), nil
}
