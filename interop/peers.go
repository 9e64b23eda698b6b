package interop

import (
	"strconv"
	"sync"
)

// A Peer is a library that can share locks with Holdfast. To add one, write a driver
// and add an entry to peers.
type Peer struct {
	Name     string // row label in the results tables
	Language string
	Build    build
	Args     []string // driver arguments after the server's address
	// Prefix is the peer's key prefix. Options holds the URL parameters that Holdfast
	// needs in addition to prefix and layout.
	Prefix  string
	Options string
	// Hash is set if the peer uses the hash layout, which is Holdfast's default.
	Hash bool
	// MissesExpiry is set if the peer's waiters wake only on a notification or their own
	// timeout, and so do not notice that a killed holder's lock expired.
	MissesExpiry bool
	// Renews is set if the peer renews every lock automatically, whatever its TTL.
	Renews bool
	// Redlock is set if the peer can lock a majority of several servers.
	Redlock bool
	// Fair requires that the peer and Holdfast each get at least a fifth of the grants
	// under constant contention.
	Fair bool

	mu     sync.Mutex
	shared *process // see Share; guarded by mu
}

// watchdog is Redisson's lockWatchdogTimeout in milliseconds: the TTL of locks
// acquired without one. Redisson's default is 30 s.
const watchdog = 5_000

// peers lists all peers in the order of the results tables.
var peers = []*Peer{
	{Name: "Redisson 4", Language: "Java", Build: javaDriver("redisson4", "redisson"), Args: []string{strconv.Itoa(watchdog)}, Hash: true, Fair: true},
	{Name: "Redisson 3", Language: "Java", Build: javaDriver("redisson3", "redisson"), Args: []string{strconv.Itoa(watchdog)}, Hash: true, Fair: true},
	{Name: "redsync", Language: "Go", Build: goDriver("redsync"), Redlock: true},
	{Name: "bsm/redislock", Language: "Go", Build: goDriver("redislock")},
	{Name: "rueidislock, KeyMajority 1", Language: "Go", Build: goDriver("rueidislock"), Prefix: "rueidislock:0:", Renews: true},
	{Name: "redis-py Lock", Language: "Python", Build: pythonDriver("redis_py.py"), Fair: true},
	{Name: "python-redis-lock", Language: "Python", Build: pythonDriver("python_redis_lock.py"), Prefix: "lock:", Options: "peers=python-redis-lock", MissesExpiry: true},
	{Name: "redlock 4", Language: "Node", Build: nodeDriver("redlock4.js"), Redlock: true, Fair: true},
	{Name: "redlock 5", Language: "Node", Build: nodeDriver("redlock5.js"), Redlock: true, Fair: true},
	{Name: "@sesamecare-oss/redlock", Language: "Node", Build: nodeDriver("sesamecare.js")},
	{Name: "redis-semaphore Mutex", Language: "Node", Build: nodeDriver("redis_semaphore.js"), Prefix: "mutex:", Renews: true},
	{Name: "Spring RedisLockRegistry, spin", Language: "Java", Build: javaDriver("spring", "spring"), Args: []string{"SPIN_LOCK"}, Prefix: "jobs:"},
	{Name: "Spring RedisLockRegistry, pub-sub", Language: "Java", Build: javaDriver("spring", "spring"), Args: []string{"PUB_SUB_LOCK"}, Prefix: "jobs:", Options: "peers=spring", MissesExpiry: true},
}

// parameters returns the URL query that Holdfast needs to share locks with p.
func (p *Peer) parameters() string {
	if p.Hash {
		return ""
	}
	s := "?layout=string"
	if p.Prefix != "" {
		s += "&prefix=" + p.Prefix
	}
	if p.Options != "" {
		s += "&" + p.Options
	}
	return s
}

// holdfastPeer returns a Peer that runs Holdfast with the given URL scheme and query.
func holdfastPeer(scheme, parameters string) *Peer {
	return &Peer{Name: "Holdfast", Build: goDriver("holdfast"), Args: []string{scheme, parameters}}
}
