package interop

import (
	"strconv"
	"sync"
)

// A Peer is a client that can share locks with Holdfast. To add one, write its
// driver and an entry here.
type Peer struct {
	Name     string // of this row in the tables
	Language string
	Build    build
	Args     []string // for the driver, behind the address of Redis
	// Prefix is what the peer puts before the names of its locks, and Options
	// what Holdfast's URL needs to share them, beside prefix and layout.
	Prefix  string
	Options string
	// Hash says that it shares the hash layout, which needs no option.
	Hash bool
	// Sleeps says that a waiter who is told nothing sleeps for as long as it may
	// wait, through the end of a killed holder's TTL.
	Sleeps bool
	// Renews says that it renews a lock by itself, for whatever TTL it was taken.
	Renews bool
	// Redlock says that it can hold a lock on most of several servers.
	Redlock bool
	// Fair says that neither it nor Holdfast may get less than a fifth of the
	// grants while both always want the lock.
	Fair bool

	mu     sync.Mutex
	shared *process // by the tests that neither stop nor kill it; guarded by mu
}

// watchdog is Redisson's lockWatchdogTimeout, which is the TTL of locks that are
// taken without one, in ms. Usual are 30 s.
const watchdog = 5_000

// peers are all, in the order of the tables.
var peers = []*Peer{
	{Name: "Redisson 4", Language: "Java", Build: inJava("redisson4", "redisson"), Args: []string{strconv.Itoa(watchdog)}, Hash: true, Fair: true},
	{Name: "Redisson 3", Language: "Java", Build: inJava("redisson3", "redisson"), Args: []string{strconv.Itoa(watchdog)}, Hash: true, Fair: true},
	{Name: "redsync", Language: "Go", Build: inGo("redsync"), Redlock: true},
	{Name: "bsm/redislock", Language: "Go", Build: inGo("redislock")},
	{Name: "rueidislock, KeyMajority 1", Language: "Go", Build: inGo("rueidislock"), Prefix: "rueidislock:0:", Renews: true},
	{Name: "redis-py Lock", Language: "Python", Build: inPython("redis_py.py"), Fair: true},
	{Name: "python-redis-lock", Language: "Python", Build: inPython("python_redis_lock.py"), Prefix: "lock:", Options: "peers=python-redis-lock", Sleeps: true},
	{Name: "redlock 4", Language: "Node", Build: inNode("redlock4.js"), Redlock: true, Fair: true},
	{Name: "redlock 5", Language: "Node", Build: inNode("redlock5.js"), Redlock: true, Fair: true},
	{Name: "@sesamecare-oss/redlock", Language: "Node", Build: inNode("sesamecare.js")},
	{Name: "redis-semaphore Mutex", Language: "Node", Build: inNode("redis_semaphore.js"), Prefix: "mutex:", Renews: true},
	{Name: "Spring RedisLockRegistry, spin", Language: "Java", Build: inJava("spring", "spring"), Args: []string{"SPIN_LOCK"}, Prefix: "jobs:"},
	{Name: "Spring RedisLockRegistry, pub-sub", Language: "Java", Build: inJava("spring", "spring"), Args: []string{"PUB_SUB_LOCK"}, Prefix: "jobs:", Options: "peers=spring", Sleeps: true},
}

// parameters is what Holdfast's URL must say to share locks with a peer.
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

// ours is Holdfast with the scheme and the parameters of its URL.
func ours(scheme, parameters string) *Peer {
	return &Peer{Name: "Holdfast", Build: inGo("holdfast"), Args: []string{scheme, parameters}}
}
