package s3store

import (
	"cmp"
	"context"
	"os"

	"github.com/aws/aws-sdk-go-v2/aws"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/lockerr"
	"github.com/holdfast-go/holdfast/store/internal/storeutil"
	"github.com/holdfast-go/holdfast/store/kvstore"
)

func init() { holdfast.Register("s3", Open) }

// Options configures [New]. A nil *Options selects the defaults.
type Options struct {
	// Prefix is the folder of all objects, as in a URL's path. A slash at either end is ignored.
	Prefix string

	// PathStyle puts the bucket in the path of requests instead of the host name. If it is nil,
	// that is done for a custom endpoint, and for a bucket with a dot in its name.
	PathStyle *bool

	// Object has the encryption and other settings of each write.
	Object ObjectOptions

	// RequesterPays accepts the charges of a bucket whose owner passes them on.
	RequesterPays bool

	// ObservedExpiry turns off expiry by the server's clock, as in [kvstore.Options].
	ObservedExpiry bool

	// Client configures the lock client.
	Client holdfast.Options
}

// Open returns a client for the bucket at url. Unless o.NoPing is set, it checks that it can read
// there. The context applies only to that check and to loading the AWS settings.
func Open(ctx context.Context, url string, o *holdfast.Options) (*holdfast.Client, error) {
	s, err := parseURL(url, os.Getenv)
	if err != nil {
		return nil, err
	}
	s.Client = storeutil.ClientOptions(url, o)
	s.Client.Timeout = cmp.Or(s.Client.Timeout, s.conn.Timeout)
	cfg, err := s.loadAWS(ctx)
	if err != nil {
		return nil, err
	}
	store, err := newStore(cfg, s)
	if err != nil {
		return nil, err
	}
	return storeutil.Open(ctx, store, &s.Client)
}

// New returns a lock client that uses the credentials, region, endpoint and HTTP client of cfg,
// but not its retries or middleware. It sends no request.
// Open one client, share it, and close it when done.
//
// With the SDK's own kind of HTTP client, it has separate connections. Any other that has
// MaxConnsPerHost should serve only Holdfast, because locks are lost if the application keeps
// all connections busy for most of a TTL.
func New(cfg aws.Config, bucket string, o *Options) (*holdfast.Client, error) {
	s, err := NewStore(cfg, bucket, o)
	if err != nil {
		return nil, err
	}
	return holdfast.New(s, &cmp.Or(o, &Options{}).Client)
}

// NewStore is like [New], but returns the Store. Of Options.Client, only Timeout applies.
func NewStore(cfg aws.Config, bucket string, o *Options) (*kvstore.Store, error) {
	if cfg.Credentials == nil {
		return nil, lockerr.Invalid("the AWS configuration has no credentials; create it with config.LoadDefaultConfig")
	}
	s := &settings{Options: *cmp.Or(o, &Options{}), bucket: bucket}
	if err := cmp.Or(s.checkPlace(), s.Object.check()); err != nil {
		return nil, err
	}
	return newStore(cfg, s)
}

func newStore(cfg aws.Config, s *settings) (*kvstore.Store, error) {
	b, err := newBackend(cfg, s)
	if err != nil {
		return nil, err
	}
	return kvstore.New(b, &kvstore.Options{ObservedExpiry: s.ObservedExpiry}), nil
}
