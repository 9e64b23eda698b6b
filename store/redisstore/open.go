package redisstore

import (
	"cmp"
	"context"
	"os"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/lockerr"
	"github.com/holdfast-go/holdfast/internal/task"
	"github.com/holdfast-go/holdfast/store/internal/storeutil"
	"github.com/holdfast-go/holdfast/store/quorum"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/rediserr"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/redisurl"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/transport"
)

func init() {
	for _, scheme := range redisurl.Schemes() {
		holdfast.Register(scheme, Open)
	}
}

// Open returns a client for the deployment at url; see the package documentation for the
// syntax. Unless o.NoPing is set, Open checks that the server responds. The context
// applies only to that check.
func Open(ctx context.Context, url string, o *holdfast.Options) (*holdfast.Client, error) {
	config, opts, err := parseURL(url)
	if err != nil {
		return nil, err
	}
	opts.Client = storeutil.ClientOptions(url, o)
	opts.Client.Timeout = cmp.Or(opts.Client.Timeout, config.Params.Timeout)
	// holdfast.New checks it too, but only after the first request.
	if err := lockerr.CheckTimeout("Timeout", opts.Client.Timeout, lockerr.MinTimeout); err != nil {
		return nil, err
	}
	if config.IsQuorum() {
		return openQuorum(ctx, config, opts)
	}
	s := newURLStore(config, opts)
	if opts.Client.NoPing {
		return storeutil.Open(ctx, interruptibleStore{s}, &s.options.Client)
	}
	return s.connect(ctx)
}

// parseURL returns the connection settings and the validated options of a URL.
func parseURL(url string) (redisurl.Config, Options, error) {
	config, err := redisurl.Parse(url, os.Getenv)
	if err != nil {
		return redisurl.Config{}, Options{}, err
	}
	p := config.Params
	o := Options{
		Layout:          Layout(p.Layout),
		Prefix:          p.Prefix,
		Tokens:          Tokens(p.Tokens),
		TokenTTL:        p.TokenTTL,
		Peers:           Peers(p.Peers),
		Publish:         Publish(p.Publish),
		Replicas:        p.Replicas,
		ReplicasTimeout: p.ReplicasTimeout,
		NoRestartPause:  p.NoRestartPause,
		AcceptEviction:  p.AcceptEviction,
		Client:          holdfast.Options{Timeout: p.Timeout},
	}
	return config, o, o.withDefaults().validate(rediserr.FromURL)
}

// newURLStore returns a Store that owns its Redis client.
func newURLStore(config redisurl.Config, o Options) *Store {
	tasks := task.NewGroup()
	rdb, master := config.NewClient(o.Client.Timeout, tasks)
	return newStore(rdb, master, tasks, o.withDefaults(), rediserr.FromURL)
}

// connect returns a lock client for s, or closes s. It contacts the server first, because
// holdfast.New reads the profile, which depends on the server.
func (s *Store) connect(ctx context.Context) (*holdfast.Client, error) {
	start := time.Now()
	var health transport.Health
	err := lockerr.Request(s.options.timeout()).RetryAny(ctx, func(ctx context.Context) (err error) {
		health, err = s.ping(ctx)
		return err
	})
	if err != nil {
		err = lockerr.WithContextError(lockerr.Explain(ctx, start, rediserr.NotSent(err)), ctx.Err())
		_ = s.Close(ctx)
		return nil, err
	}
	s.timeDenied = health.TimeDenied
	return storeutil.Open(ctx, interruptibleStore{s}, &s.options.Client)
}

// interruptibleStore adds driver.Leaver to a Store from newURLStore.
type interruptibleStore struct{ *Store }

// Leave implements driver.Leaver.
func (s interruptibleStore) Leave(string) { s.transport.Interrupt() }

// ArmsContexts tells the engine that Try arms its context before it depends on Leave.
func (interruptibleStore) ArmsContexts() {}

// openQuorum opens a redlock URL, with one Store per server.
func openQuorum(ctx context.Context, config redisurl.Config, o Options) (*holdfast.Client, error) {
	stores := make([]driver.Store, len(config.Addrs))
	for i, addr := range config.Addrs {
		stores[i] = newStore(config.NewNodeClient(addr, o.Client.Timeout), nil, task.NewGroup(), o.withDefaults(), rediserr.FromQuorumURL)
	}
	q, err := quorum.NewStore(stores, &quorum.Options{
		Names:        config.Addrs,
		MaxTTL:       config.Params.MaxTTL,
		NoQuarantine: config.Params.NoQuarantine,
		DialTimeout:  config.Redis.DialTimeout,
		Client:       o.Client,
	})
	if err != nil {
		for _, s := range stores {
			_ = s.Close(ctx)
		}
		return nil, err
	}
	return storeutil.Open(ctx, q, &o.Client)
}
