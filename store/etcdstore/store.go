package etcdstore

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"reflect"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/clock"
	"github.com/holdfast-go/holdfast/internal/lockerr"
	"github.com/holdfast-go/holdfast/store/etcdstore/internal/rpc"
	"github.com/holdfast-go/holdfast/store/internal/sharedread"
	"github.com/holdfast-go/holdfast/store/internal/storeutil"
)

func init() { holdfast.Register("etcd", Open) }

// Options configures [New]. A nil *Options selects the defaults.
type Options struct {
	// Prefix is put before each lock name. The URL path /locks is the prefix "/locks/".
	Prefix string

	// Client configures the lock client.
	Client holdfast.Options
}

// Open returns a client for the cluster at url. Unless o.NoPing is set, it checks that
// the cluster responds. The context applies only to that check.
func Open(ctx context.Context, url string, o *holdfast.Options) (*holdfast.Client, error) {
	cfg, err := parseURL(url, os.Getenv)
	if err != nil {
		return nil, err
	}
	opts := storeutil.ClientOptions(url, o)
	opts.Timeout = cmp.Or(opts.Timeout, cfg.timeout)
	cfg.RequestTimeout = opts.Timeout
	etcd, err := rpc.Dial(cfg.Config)
	if err != nil {
		return nil, err
	}
	return storeutil.Open(ctx, newStore(etcd, cfg.prefix, opts.Timeout), &opts)
}

// New returns a lock client that uses the connection and credentials of cli. It sends no
// request, and closing the lock client does not close cli.
// Open one client, share it, and close it when done.
//
// New returns [holdfast.ErrInvalid] if cli.KV was replaced, as by etcd's package
// namespace, because requests do not pass through it. Use Options.Prefix instead.
func New(cli *clientv3.Client, o *Options) (*holdfast.Client, error) {
	s, err := NewStore(cli, o)
	if err != nil {
		return nil, err
	}
	return holdfast.New(s, &cmp.Or(o, &Options{}).Client)
}

// NewStore is like [New], but returns the Store. Of Options.Client, only Timeout applies.
func NewStore(cli *clientv3.Client, o *Options) (*Store, error) {
	switch {
	case cli == nil || cli.ActiveConnection() == nil:
		return nil, lockerr.Invalid("the etcd client is nil or has no connection; create it with clientv3.New")
	case reflect.TypeOf(cli.KV) != reflect.TypeOf(clientv3.NewKV(cli)):
		return nil, lockerr.Invalid("the etcd client's KV was replaced, and locks would bypass it; pass a plain client, with any namespace as Options.Prefix")
	}
	o = cmp.Or(o, &Options{})
	return newStore(rpc.Borrow(cli), o.Prefix, o.Client.Timeout), nil
}

// Store implements driver.Store. The keys under PREFIX + NAME + "/" are the queue of a
// lock. A key holds the lock if it conflicts with no older one, or if the older ones leave
// enough permits. Each key has an etcd lease of its own.
type Store struct {
	etcd      *rpc.Client
	profile   driver.Profile // a copy for Try, because Profile allocates
	prefix    string
	poll      time.Duration
	timeout   time.Duration // of the requests that the engine does not limit
	clock     clock.Clock
	info      driver.ClientInfo
	keyStates keyTable
	tickets   ticketSet
	waiters   waiterTable

	queues, oldestReaders sharedread.Group[queue] // by lock name
}

func newStore(etcd *rpc.Client, prefix string, timeout time.Duration) *Store {
	s := &Store{
		etcd: etcd, prefix: prefix, poll: pollInterval, timeout: cmp.Or(timeout, 3*time.Second),
		clock: clock.SuspendAware(), keyStates: newKeyTable(),
		tickets: ticketSet{maxTTL: maxTicketTTL, interval: refreshInterval, byID: map[keyID]*ticket{}},
		waiters: waiterTable{groups: map[groupID]*group{}},
	}
	s.profile = s.Profile()
	return s
}

// Profile implements driver.Store.
func (s *Store) Profile() driver.Profile {
	return driver.Profile{
		Name: "etcd", Place: fmt.Sprintf("prefix %q", s.prefix), MinTTL: time.Second, Unit: time.Second, Signals: true, Queue: true,
		Kinds:  []driver.Kind{driver.Read, driver.Write, driver.Permit},
		Values: driver.AtomicValues, Transfers: true, Batches: true,
		Weak: []driver.Weakness{driver.LateDuplicates, driver.TokensRestart, driver.ForeignHasNoToken},
	}
}

// Attach implements driver.Store.
func (s *Store) Attach(info driver.ClientInfo, _ func(driver.Event)) { s.info = info }

// Leave implements driver.Leaver. The end of its context already interrupts a Try.
func (s *Store) Leave(string) {}

// Ping implements driver.Store. A full cluster can be opened, so that operators can
// inspect it.
func (s *Store) Ping(ctx context.Context) error {
	if _, err := s.probe(ctx, 0); err != nil || storeutil.Opening(ctx) {
		return err
	}
	return lockerr.Request(s.timeout).Do(ctx, s.etcd.CheckSpace)
}

// probe reads an unused key, which needs a quorum and access to the prefix.
func (s *Store) probe(ctx context.Context, revision int64) (*pb.RangeResponse, error) {
	return s.rangeWithin(ctx, s.timeout, &pb.RangeRequest{Key: []byte(s.prefix + "holdfast:ping"), Revision: revision, CountOnly: true})
}

// rangeWithin reads a range of keys for a caller whose context may have no deadline.
func (s *Store) rangeWithin(ctx context.Context, timeout time.Duration, r *pb.RangeRequest) (reply *pb.RangeResponse, err error) {
	err = lockerr.Request(timeout).Do(ctx, func(ctx context.Context) (err error) {
		reply, err = s.etcd.Range(ctx, r)
		return err
	})
	return reply, err
}

// Close implements driver.Store. Idle leases have no keys, and are left to expire.
func (s *Store) Close(context.Context) error {
	s.etcd.Close()
	return nil
}
