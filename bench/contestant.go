package main

import (
	"context"
	"fmt"
	"strings"
	"time"
)

// A contestant is a library, or Holdfast at another size, version or store.
type contestant struct {
	name    string
	library string // a key of adapters, or redisson
	size    int    // the number of names, goroutines or processes
	commit  string // of a release, or "" for the working tree
	store   *store // if it is not the benchmark's
}

func libraries(names ...string) (all []contestant) {
	for _, name := range names {
		all = append(all, contestant{name: name, library: name})
	}
	return all
}

func holdfastAt(unit string, sizes ...int) (all []contestant) {
	for _, n := range sizes {
		all = append(all, contestant{name: fmt.Sprint(n, " ", unit), library: "Holdfast", size: n})
	}
	return all
}

func namesOf(contestants []contestant) (names []string) {
	for _, c := range contestants {
		names = append(names, c.name)
	}
	return names
}

// adapters has the libraries that a Go worker can use.
var adapters = map[string]func(context.Context, settings) (locker, error){
	"Holdfast":           openHoldfast,
	"Holdfast 5 s":       openHoldfastShortTTL,
	"Holdfast NoHandoff": openHoldfastNoHandoff,
	"redislock":          openRedislock,
	"redsync":            openRedsync,
	"rueidislock":        openRueidislock,
	"bare PostgreSQL":    openBarePostgres,
	"pg_advisory_lock":   openAdvisory,
	"bare MySQL":         openBareMySQL,
	"bare MongoDB":       openBareMongo,
	"zk.Lock":            openZKLock,
	"concurrency.Mutex":  openEtcdMutex,
}

// retryDelay is for the libraries that poll.
const retryDelay = 5 * time.Millisecond

// A locker adapts a lock library to the workloads. It must be safe for concurrent use.
type locker interface {
	// Lock waits for the named lock and returns a function that releases it. ctx outlives
	// the lock.
	Lock(ctx context.Context, name string) (unlock func() error, err error)
	Close() error
}

// A manualRenewer is a locker whose library does not renew locks automatically.
// LockAndRenew acquires a lock and renews it until unlock, as a user of that library
// would.
type manualRenewer interface {
	LockAndRenew(ctx context.Context, name string, interval time.Duration) (unlock func() error, err error)
}

// settings configure a worker.
type settings struct {
	Library string
	URL     string
	TTL     time.Duration
	Kind    kind
	Profile string // the path of the profiles, less the extension
}

// hosts returns the addresses in a store's URL.
func hosts(storeURL string) []string {
	_, rest, _ := strings.Cut(storeURL, "://")
	list, _, _ := strings.Cut(rest, "?")
	return strings.Split(list, ",")
}

// A kind is a kind of lock that many can hold, or "" for a mutex. Only Holdfast and
// Redisson have them.
type kind string

const (
	readKind   kind = "read"
	permitKind kind = "permit"
)

// semaphoreLimit is high enough that no workload waits for a permit. Worker.java has it too.
const semaphoreLimit = 2000
