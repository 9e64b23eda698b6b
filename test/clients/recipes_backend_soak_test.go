//go:build soak && unix

package clients

import (
	"fmt"
	"net/http"
	"strconv"
	"strings"
	"sync/atomic"
	"time"

	"github.com/holdfast-go/holdfast"
)

// A backend has the data and does the work of the recipes' services. It excludes nobody.
type backend struct {
	locks *holdfast.Client // only inspects the store

	value    atomic.Int64 // 0 stands for a missing entry
	reads    atomic.Int64
	runs     atomic.Int64 // how often the work has started
	blocked  atomic.Bool  // keeps the work from ending
	failNext atomic.Bool
	inner    atomic.Value // the name of a lock that the work asks for, if any

	closed     atomic.Int64 // how many answers have ended
	closedLate atomic.Int64 // how many of them had no lock by then
}

// backendDelay is long enough for callers without a lock to overlap.
const backendDelay = 50 * time.Millisecond

func (b *backend) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	operation, argument, _ := strings.Cut(r.URL.Path[1:], "/")
	var reply any = 0
	switch operation {
	case "read":
		b.reads.Add(1)
		reply = b.value.Load()
	case "write":
		time.Sleep(backendDelay)
		value, _ := strconv.ParseInt(argument, 10, 64)
		b.value.Store(value)
	case "work":
		b.work(r)
	case "inner":
		reply, _ = b.inner.Load().(string)
	case "build":
		reply = b.build(r)
	case "build-if-missing":
		if b.value.Load() == 0 {
			b.build(r)
		}
	case "closed":
		time.Sleep(backendDelay) // An early release gets the time to arrive.
		if holders, _ := b.locks.HoldersOf(r.Context(), "lock:chat:"+argument); len(holders) == 0 {
			b.closedLate.Add(1)
		}
		b.closed.Add(1)
	}
	fmt.Fprint(w, reply)
}

// work reports whether it has succeeded. It fails if its caller dies.
func (b *backend) work(r *http.Request) bool {
	b.runs.Add(1)
	time.Sleep(backendDelay)
	for b.blocked.Load() && r.Context().Err() == nil {
		time.Sleep(5 * time.Millisecond)
	}
	return r.Context().Err() == nil && !b.failNext.Swap(false)
}

func (b *backend) build(r *http.Request) string {
	if !b.work(r) {
		return "failed"
	}
	b.value.Store(42)
	return "42"
}
