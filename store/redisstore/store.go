package redisstore

import (
	"cmp"
	"context"
	"math"
	"reflect"
	"strconv"
	"sync/atomic"
	"time"

	"github.com/redis/go-redis/v9"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/lockerr"
	"github.com/holdfast-go/holdfast/internal/task"
	"github.com/holdfast-go/holdfast/store/internal/standin"
	"github.com/holdfast-go/holdfast/store/internal/storeutil"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/dial"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/doctor"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/keyspace"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/pubsub"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/queue"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/rediserr"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/registry"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/script"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/sentinel"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/transport"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/witness"
)

// Store is one client's access to a Redis deployment. It implements driver.Store,
// Downgrader, ValueStore, Latcher, Transferer and Proposer. Most programs call [New] or [Open]
// instead; a Store is needed only to compose stores, as in a quorum.
type Store struct {
	rdb        redis.UniversalClient
	source     rediserr.Source // the store closes rdb only if it came from a URL
	options    Options
	profile    driver.Profile // a copy for Try, because Profile allocates
	keys       keyspace.Keys
	scripts    *script.Set
	master     *sentinel.Master   // nil unless the URL names sentinels
	timeDenied bool               // scripts may not call TIME; set by Open
	notify     func(driver.Event) // set by Attach

	tasks      *task.Group
	transport  *transport.Transport
	subscriber *pubsub.Subscriber
	queue      *queue.Client
	registry   *registry.Registry
	keeper     *standin.Keeper
	listeners  listeners
	witness    *witness.Witness // nil unless the URL names sentinels

	pinned   atomic.Pointer[pinnedPropose] // for a quorum node; nil if none is loaded
	inQuorum atomic.Bool                   // the store has been used as a quorum node
}

var (
	_ driver.Store    = (*Store)(nil)
	_ driver.Refiller = (*Store)(nil)
	_ driver.Watcher  = (*Store)(nil)
	_ driver.Proposer = (*Store)(nil)
	_ driver.Sharder  = (*Store)(nil)

	_ driver.Downgrader = (*Store)(nil)
)

// New returns a lock client that uses rdb. It sends no request, and closing the lock
// client does not close rdb.
//
// Open one client, share it, and close it when done. A client that has waited for a lock
// or held one for long has a connection outside the pool of rdb, until it is closed or has
// been idle for a minute.
//
// Give it a Redis client of its own, or use [Open]. Each request borrows a connection, so
// calls fail while the application keeps the whole pool busy, as blocking commands can. Renewals
// then use the pool for pipelines, and locks are lost if that is full too, or turned off.
// At MaxActiveConns, calls fail at once, but that limit does not apply to the pool for pipelines.
//
// Requests meet their deadlines regardless of the timeouts of rdb, but each needs a
// goroutine unless rdb has ContextTimeoutEnabled set. Retries by rdb are safe.
func New(rdb redis.UniversalClient, o *Options) (*holdfast.Client, error) {
	s, err := NewStore(rdb, o)
	if err != nil {
		return nil, err
	}
	return holdfast.New(s, &s.options.Client)
}

// NewStore returns a Store that uses rdb. It sends no request.
func NewStore(rdb redis.UniversalClient, o *Options) (*Store, error) {
	if v := reflect.ValueOf(rdb); !v.IsValid() || v.Kind() == reflect.Pointer && v.IsNil() {
		return nil, lockerr.Invalid("the Redis client is nil")
	}
	if dial.IsRing(rdb) {
		return nil, lockerr.Invalid("a redis.Ring reassigns keys when a server fails, so two servers could grant the same lock; use a client for one server")
	}
	opts := o.withDefaults()
	if err := opts.validate(rediserr.FromClient); err != nil {
		return nil, err
	}
	return newStore(rdb, nil, task.NewGroup(), opts, rediserr.FromClient), nil
}

// newStore connects the components of a Store. The options must be complete and valid.
func newStore(rdb redis.UniversalClient, master *sentinel.Master, tasks *task.Group, o Options, source rediserr.Source) *Store {
	s := &Store{
		rdb:     rdb,
		master:  master,
		source:  source,
		options: o,
		keys: keyspace.Keys{
			Prefix:          o.Prefix,
			RedissonCounter: o.Tokens == RedissonTokens,
			RedissonChannel: o.sharesWithRedisson(),
		},
		scripts: o.scripts(),
		notify:  func(driver.Event) {},
		tasks:   tasks,
	}
	s.profile = s.Profile()
	markKey := s.keys.Mark()
	if o.Tokens == RedissonTokens || source == rediserr.FromQuorumURL {
		markKey = ""
	}
	config := transport.Config{
		Source:          source,
		Batch:           s.scripts.Batch,
		Keys:            s.keys,
		MarkKey:         markKey,
		EpochKey:        s.keys.Epoch(),
		NoPause:         o.NoRestartPause,
		Replicas:        o.Replicas,
		ReplicasTimeout: o.ReplicasTimeout,
		OnNewMaster:     func() { s.subscriber.MasterChanged() },
		OnClusterChange: func() { s.subscriber.Reroute() },
		OnNewLife:       func() { s.keeper.Check() },
	}
	if source != rediserr.FromQuorumURL {
		config.HeldLife = s.heldLife
	}
	if master != nil {
		s.witness = witness.New(witness.Config{Tasks: s.tasks, Replicas: s.readReplicas, Sentinels: master.InReach})
		config.Failover, config.OnReplicas = master, s.witness.Observe
		master.OnMove = s.followMaster
		master.InUse = func() bool { return s.transport.MasterInUse() }
	}
	s.transport = transport.New(rdb, s.tasks, config)
	s.subscriber = pubsub.New(s.transport, s.tasks, s.onSubscriptionState)
	if source == rediserr.FromClient {
		s.subscriber.CloseUnusedAfter(task.MaxUnused)
	}
	s.registry = registry.New(registry.Config{
		Transport:   s.transport,
		Subscriber:  s.subscriber,
		Tasks:       s.tasks,
		Keys:        s.keys,
		OnRevoke:    s.verifyRevocation,
		OnSubscribe: s.verifyAllHolds,
		OnTick:      s.watchServers,
	})
	s.startKeeper()
	s.queue = queue.New(queue.Config{
		Transport:    s.transport,
		Subscriber:   s.subscriber,
		Tasks:        s.tasks,
		Keys:         s.keys,
		Mode:         s.subscribeMode,
		AddWaiters:   s.registry.AddWaiters,
		StringLayout: o.Layout == StringLayout,
		PeersMayPoll: s.peersMayPoll(),
		// The releasing client neither waits for replicas nor knows these token options.
		Handoff: o.Replicas == 0 && o.Tokens == OwnTokens && o.TokenTTL == 0,
	})
	return s
}

// Attach implements driver.Store.
func (s *Store) Attach(info driver.ClientInfo, notify func(driver.Event)) {
	s.registry.SetClient(info)
	s.notify = notify
}

// Profile implements driver.Store.
func (s *Store) Profile() driver.Profile {
	p := driver.Profile{
		Name:      "redis",
		MinTTL:    100 * time.Millisecond,
		Unit:      time.Millisecond,
		Clock:     driver.WallClock,
		Queue:     true,
		Signals:   true,
		Batches:   true,
		Blocks:    s.options.Tokens != RedissonTokens,
		Values:    driver.AtomicValues,
		Latches:   true,
		Transfers: true,
		Weak: []driver.Weakness{
			driver.LosesOnRestart, driver.LosesOnFailover, driver.LosesOnEviction,
			driver.ClockStep, driver.ForeignHasNoToken,
		},
	}
	if c, ok := s.rdb.(interface{ Options() *redis.Options }); ok {
		p.Place = "database " + strconv.Itoa(c.Options().DB)
	}
	if s.options.Tokens == RedissonTokens {
		p.Weak = append(p.Weak, driver.TokensRestart)
	} else {
		p.Weak = append(p.Weak, driver.TokenNeedsClock)
	}
	p.Kinds, p.KindHint = s.kinds()
	if s.timeDenied {
		p.Weak = append(p.Weak, driver.LateDuplicates)
	}
	return p
}

// Ping implements driver.Store. It checks that the server responds, has a supported
// version, accepts writes and has the required replicas. In a cluster, it checks one node.
func (s *Store) Ping(ctx context.Context) error {
	// Open has contacted the servers by other requests. It accepts a server that refuses
	// writes, because locks can still be listed and released there.
	if storeutil.Opening(ctx) {
		return nil
	}
	health, err := s.ping(ctx)
	return cmp.Or(err, health.CannotLock, s.evictionError(health.Eviction, health.EvictionPolicy))
}

func (s *Store) ping(ctx context.Context) (transport.Health, error) {
	return s.transport.Ping(ctx, s.keys.ClientIndex(), s.options.timeout())
}

// Diagnose implements driver.Store. It checks the state and settings of each master,
// and probes the user's permissions on keys that do not exist.
func (s *Store) Diagnose(ctx context.Context) ([]driver.Finding, error) {
	d := doctor.Doctor{
		Client:         s.rdb,
		Transport:      s.transport,
		Timeout:        s.options.timeout(),
		Keys:           s.keys,
		Scripts:        s.scripts,
		HashLayout:     s.options.Layout == HashLayout,
		Replicas:       s.options.Replicas,
		PublishMode:    s.publishMode,
		ShortCounters:  s.options.shortCounters(),
		NoPause:        s.options.NoRestartPause,
		AcceptEviction: s.options.AcceptEviction,
	}
	if s.master != nil {
		d.Sentinels = s.master.Config()
	}
	return d.Diagnose(ctx)
}

// Close implements driver.Store. It returns when ctx ends at the latest. A request that
// hangs in a user's Redis client keeps its goroutine until it times out or that client is closed.
func (s *Store) Close(ctx context.Context) error {
	holdsRemain := s.registry.FlushRemaining(ctx)
	s.queue.Finish(ctx)
	s.tasks.Stop()
	done := make(chan error, 1)
	go func() {
		if !holdsRemain {
			s.registry.Unregister(ctx)
		}
		s.subscriber.Close()
		done <- s.endRequests(ctx)
	}()
	select {
	case err := <-done:
		return err
	case <-ctx.Done():
		return ctx.Err()
	}
}

// abandonAfter is how long Close waits for requests that it cannot interrupt.
const abandonAfter = 50 * time.Millisecond

// endRequests waits for the stopped tasks, whose replies nobody needs. Only closing the client
// interrupts a read, so on a user's client they can take as long as its timeouts allow.
func (s *Store) endRequests(ctx context.Context) error {
	if s.source != rediserr.FromClient {
		defer s.tasks.Wait()
		if s.master != nil {
			defer s.master.Close()
		}
		return s.rdb.Close()
	}
	task.AwaitBriefly(ctx, task.Spawn(s.tasks.Wait), abandonAfter)
	return nil
}

// followMaster moves to the master that the sentinels have promoted. That one lacks any renewals
// that were not held back or not replicated, so each hold is renewed up to the expiry
// that was already confirmed.
func (s *Store) followMaster() {
	s.transport.LeaveMaster()
	s.verifyHolds(driver.Lost, anyName, math.MaxInt64)
	s.keeper.Check()
}

func (s *Store) onSubscriptionState(err error) {
	if err == nil {
		s.emit(driver.Event{Kind: driver.SubscriptionUp})
	} else {
		s.emit(driver.Event{Kind: driver.SubscriptionDown, Err: rediserr.Classify(err, s.source)})
	}
}

// emit passes e to the engine unless the store is closed.
func (s *Store) emit(e driver.Event) {
	if !s.tasks.Stopped() {
		s.notify(e)
	}
}
