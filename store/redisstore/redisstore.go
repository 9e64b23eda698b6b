// Package redisstore keeps locks in a Redis server, for all programs that can
// reach it. It needs Redis 6.2 or newer, or a server that speaks like it.
//
// # What it promises
//
// A lock is taken, kept and freed by one script each, on the server's clock. It
// is told from all others by an owner id that is never used again, so that a
// late or repeated request touches nobody else's hold. Tokens are numbers that
// grow: never below the server's clock, so that they survive the loss of their
// counter. Waiters sleep until a message says that the lock is free; they would
// get it without any message, when the holder's TTL is over.
//
// # Who shares it
//
// In the hash layout, the default, Java programs with Redisson share locks by
// name, with no setting on either side. In the string layout the clients of SET
// key value NX PX do: redsync, bsm/redislock, redis-py and many more.
//
// # URLs
//
//	redis://USER:PASSWORD@HOST:PORT/DATABASE
//	rediss://USER:PASSWORD@HOST:PORT/DATABASE       TLS
//	redis+unix://USER:PASSWORD@/PATH/OF/SOCKET?db=DATABASE
//	redis+sentinel://USER:PASSWORD@HOST:PORT,HOST:PORT,HOST:PORT/MASTER/DATABASE
//	redis+cluster://USER:PASSWORD@HOST:PORT,HOST:PORT,HOST:PORT
//	redlock://USER:PASSWORD@HOST:PORT,HOST:PORT,HOST:PORT/DATABASE
//
// The hosts of redis+sentinel are the sentinels of MASTER, those of redis+cluster
// some nodes of a Redis Cluster, those of redlock independent servers of which a
// majority holds each lock (package quorum). With rediss+sentinel, rediss+cluster
// and redlocks all connections use TLS. USER, PASSWORD, PORT and DATABASE may be
// left out. A password may also come from a file, or from the environment
// variables HOLDFAST_REDIS_PASSWORD and HOLDFAST_REDIS_USER, which other programs
// cannot read off the list of processes. Parameters: layout, prefix, tokens,
// token_ttl, peers, publish and replicas are the fields of [Options] of that name;
// timeout is the longest that one request may take; max_ttl and quarantine are for
// redlock; password_file; sentinel_user and sentinel_password_file for the
// sentinels; tls_ca, tls_cert, tls_key, tls_server_name and tls_insecure.
// docs/stores/redis.md explains each, and names the rights that a user of Redis needs.
//
// # What it does not promise
//
// A server that forgets, because it restarts without its data, is flushed,
// evicts keys, or loses a failover, forgets locks: a holder learns by its next
// renewal, and a second one may be in before. Expiry follows the server's wall
// clock, and steps with it.
package redisstore

import (
	"context"
	"reflect"
	"sync"
	"sync/atomic"
	"time"

	"github.com/redis/go-redis/v9"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/driver"
)

// Store is one client's view of a Redis server. It implements driver.Store,
// Host, Pinger, Inspector, Breaker, Doctor and Proposer. Use New or Open for a client; a Store
// alone is for those who compose stores.
type Store struct {
	rdb       redis.UniversalClient
	own       bool       // close rdb
	wires     *wires     // of rdb, if it is our own and callers may leave; else nil
	sentinels *sentinels // that the URL names
	obedient  bool       // rdb ends its calls at their context's deadline
	options   Options
	steps     steps
	late      bool        // the server refuses TIME inside scripts
	sharded   atomic.Bool // releases are told to one node of the cluster

	info   driver.ClientInfo  // set by Attach, before any other method
	notify func(driver.Event) // likewise

	nodes    *nodes
	troubles atomic.Int64 // counts what may mean that another server is the master
	hub      hub
	presence presence

	life  context.Context // ends with Close
	end   context.CancelFunc
	mu    sync.Mutex // orders tasks.Add before the Wait of Close
	tasks sync.WaitGroup
}

var (
	_ driver.Store     = (*Store)(nil)
	_ driver.Host      = (*Store)(nil)
	_ driver.Pinger    = (*Store)(nil)
	_ driver.Inspector = (*Store)(nil)
	_ driver.Breaker   = (*Store)(nil)
	_ driver.Doctor    = (*Store)(nil)
	_ driver.Proposer  = (*Store)(nil)
)

func init() {
	for _, s := range schemes {
		holdfast.Register(s.name, Open)
	}
}

// New returns a client for locks in the server of rdb, which stays the caller's.
// It sends nothing. Requests end in time whatever the timeouts of rdb are, but
// each costs a goroutine unless rdb's ContextTimeoutEnabled is set; retries of
// rdb are harmless.
func New(rdb redis.UniversalClient, o *Options) (*holdfast.Client, error) {
	s, err := NewStore(rdb, o)
	if err != nil {
		return nil, err
	}
	return holdfast.New(s, &s.options.Client)
}

// NewStore returns a Store in the server of rdb. It sends nothing.
func NewStore(rdb redis.UniversalClient, o *Options) (*Store, error) {
	if v := reflect.ValueOf(rdb); !v.IsValid() || v.Kind() == reflect.Pointer && v.IsNil() { // a variable that nobody has set yet
		return nil, invalid("the Redis client is nil: give one, or use Open with a URL")
	}
	if _, ok := rdb.(*redis.Ring); ok {
		return nil, invalid("a redis.Ring gives a name to another server when one does not answer, and both would grant it: use a Redis Cluster, or one server")
	}
	opts, err := o.withDefaults()
	if err != nil {
		return nil, err
	}
	s := &Store{rdb: rdb, options: opts, steps: layouts[opts.Layout], notify: func(driver.Event) {}}
	s.nodes = newNodes(s, rdb, opts.replication())
	switch c := rdb.(type) {
	case *redis.Client:
		s.obedient = c.Options().ContextTimeoutEnabled
	case *redis.ClusterClient:
		s.obedient = c.Options().ContextTimeoutEnabled
	}
	s.life, s.end = context.WithCancel(context.Background())
	s.hub.init(s)
	s.presence.init(s)
	s.keepUp(rdb)
	return s, nil
}

// Attach implements driver.Host.
func (s *Store) Attach(info driver.ClientInfo, notify func(driver.Event)) {
	s.info, s.notify = info, notify
}

// Profile implements driver.Store.
func (s *Store) Profile() driver.Profile {
	p := driver.Profile{
		Name:    "redis",
		MinTTL:  100 * time.Millisecond,
		Unit:    time.Millisecond,
		Clock:   driver.WallClock,
		Signals: true,
		Weak: []driver.Weakness{
			driver.LosesOnRestart, driver.LosesOnFailover, driver.LosesOnEviction,
			driver.ClockStep, driver.ForeignHasNoToken,
		},
	}
	if s.options.Tokens == RedissonTokens {
		p.Weak = append(p.Weak, driver.TokensRestart)
	} else {
		p.Weak = append(p.Weak, driver.TokenNeedsClock)
	}
	if s.late {
		p.Weak = append(p.Weak, driver.LateDuplicates)
	}
	return p
}

// Close implements driver.Store. It takes no longer than ctx allows. A client
// that ignores contexts may take longer: what is left then ends with its calls.
func (s *Store) Close(ctx context.Context) error {
	leaves := s.presence.leave(ctx)
	s.mu.Lock()
	s.end()
	s.mu.Unlock()
	over := make(chan error, 1)
	go func() {
		if !leaves {
			s.presence.retire(ctx)
		}
		s.hub.close()
		var err error
		if s.own {
			err = s.rdb.Close()
		}
		s.tasks.Wait()
		over <- err
	}()
	select {
	case err := <-over:
		return err
	case <-ctx.Done():
		return ctx.Err()
	}
}

func (s *Store) isClosed() bool { return s.life.Err() != nil }

// start runs f in a goroutine that Close waits for.
func (s *Store) start(f func()) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.isClosed() {
		return false
	}
	s.tasks.Go(f)
	return true
}

// tell passes e to the client, unless the store has closed.
func (s *Store) tell(e driver.Event) {
	if !s.isClosed() {
		s.notify(e)
	}
}
