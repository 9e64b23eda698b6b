// Package contestants has the lock libraries that are compared, and the worker process that
// runs the operations of a workload with one of them.
package contestants

import (
	"context"
	"fmt"
	"regexp"
	"strings"
	"time"
)

// A Contestant is a library, or Holdfast at another size, version or store.
type Contestant struct {
	Name    string
	Library string // a key of adapters, or redisson
	Size    int    // the number of names, goroutines or processes
	Commit  string // of a release, or "" for the working tree
	Store   string // the name of its store, if that is not the benchmark's
}

// Libraries returns a contestant for each named library.
func Libraries(names ...string) (all []Contestant) {
	for _, name := range names {
		all = append(all, Contestant{Name: name, Library: name})
	}
	return all
}

// HoldfastAt returns Holdfast as a contestant at each size.
func HoldfastAt(unit string, sizes ...int) (all []Contestant) {
	for _, n := range sizes {
		all = append(all, Contestant{Name: fmt.Sprint(n, " ", unit), Library: "Holdfast", Size: n})
	}
	return all
}

// NamesOf returns the contestants' names.
func NamesOf(contestants []Contestant) (names []string) {
	for _, c := range contestants {
		names = append(names, c.Name)
	}
	return names
}

// Adapters has the libraries that a Go worker can use.
var Adapters = map[string]func(context.Context, Settings) (Locker, error){
	"Holdfast":          openHoldfast,
	"Holdfast MaxHold":  openHoldfastMaxHold,
	"redislock":         openRedislock,
	"redsync":           openRedsync,
	"rueidislock":       openRueidislock,
	"bare PostgreSQL":   openBarePostgres,
	"pg_advisory_lock":  openAdvisory,
	"bare MySQL":        openBareMySQL,
	"GET_LOCK":          openGetLock,
	"bare MongoDB":      openBareMongo,
	"zk.Lock":           openZKLock,
	"concurrency.Mutex": openEtcdMutex,
}

// RetryDelay is for the libraries that poll.
const RetryDelay = 5 * time.Millisecond

// A Locker adapts a lock library to the workloads. It must be safe for concurrent use.
type Locker interface {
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

// Settings configure a worker.
type Settings struct {
	Library string
	URL     string
	TTL     time.Duration
	Kind    Kind
	Profile string // the path of the profiles, less the extension
}

// Hosts returns the addresses in a store's URL.
func Hosts(storeURL string) []string {
	_, rest, _ := strings.Cut(storeURL, "://")
	list, _, _ := strings.Cut(rest, "?")
	list, _, _ = strings.Cut(list, "/")
	return strings.Split(list, ",")
}

// A Kind is a kind of lock that many can hold, or "" for a mutex. Only Holdfast and
// Redisson have them.
type Kind string

const (
	ReadKind   Kind = "read"
	PermitKind Kind = "permit"
)

// semaphoreLimit is high enough that no workload waits for a permit. Worker.java has it too.
const semaphoreLimit = 2000

// LatestRelease is the version whose speed the working tree must keep.
var LatestRelease = Contestant{Name: "v0.10.0", Library: "Holdfast", Commit: "40e79a6b50465b8f09da91ed36656ba0d9b0fbb1"}

// CronRelease is the first version with holdfast cron, to which its target refers.
var CronRelease = Contestant{Name: "v0.4.0", Library: "Holdfast", Commit: "5f13c779d0b75d7f8f5ee025e4826ad8e31236af"}

// VersionIn returns the first version number in a text.
func VersionIn(text string) string { return regexp.MustCompile(`\d+(\.\d+)+`).FindString(text) }
