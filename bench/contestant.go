package main

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"
)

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

// settings are the parameters that a workload gives to every contestant.
type settings struct {
	Addr  string   // the first Redis server
	Addrs []string // all servers
	URL   string   // the store, with -stores
	TTL   time.Duration
}

// A contestant is one library in one configuration, or a baseline that uses no lock library.
type contestant struct {
	name        string
	description string
	workloads   string // space-separated IDs of the workloads that it runs
	// directCommands lists, in lower case, the data commands that it sends outside
	// scripts. See meter.sent.
	directCommands []string
	// pollInterval is its retry interval while waiting, or 0 if it uses notifications.
	pollInterval time.Duration
	// allServersUp exempts it from the workload's server failures.
	allServersUp bool
	open         func(context.Context, settings) (locker, error)
}

func (c contestant) runs(workload string) bool {
	return slices.Contains(strings.Fields(c.workloads), workload)
}

func contestants() []contestant {
	return slices.Concat(bareContestants(), holdfastContestants(), redsyncContestants(), redislockContestants(), rueidislockContestants())
}

// find returns the element of that name, or an error that lists the names.
func find[T any](all []T, kind, name string, nameOf func(T) string) (T, error) {
	names := make([]string, len(all))
	for i, t := range all {
		if names[i] = nameOf(t); names[i] == name {
			return t, nil
		}
	}
	var none T
	return none, fmt.Errorf("unknown %s %q; choose from %s", kind, name, strings.Join(names, ", "))
}

func findContestant(name string) (contestant, error) {
	return find(contestants(), "contestant", name, func(c contestant) string { return c.name })
}
