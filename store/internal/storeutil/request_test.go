package storeutil_test

import (
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/store/internal/storeutil"
)

var (
	semaphores = &driver.Profile{Name: "test", MinTTL: time.Second, Kinds: []driver.Kind{driver.Permit}, KindHint: "use another layout"}
	mutexes    = &driver.Profile{Name: "test", MinTTL: time.Second}
)

func TestInvalidRequestIsRefusedForGood(t *testing.T) {
	for _, tt := range []struct {
		profile *driver.Profile
		request driver.Request
		want    string
	}{
		{semaphores, driver.Request{Kind: driver.Read}, "the test store has no read-write locks; use another layout"},
		{mutexes, driver.Request{Kind: driver.Write}, "the test store has no read-write locks"},
		{mutexes, driver.Request{Kind: driver.Permit}, "the test store has no semaphores"},
		{semaphores, driver.Request{}, "the test store has no locks of kind 0"},
		{semaphores, driver.Request{Kind: driver.Permit, Permits: 3, Capacity: 2}, "ask for fewer or raise the limit"},
		{mutexes, driver.Request{Kind: driver.Mutex, TTL: time.Second - 1}, "is below the minimum of 1s"},
	} {
		err := storeutil.CheckRequest(tt.profile, tt.request)
		if !errors.Is(err, driver.ErrRefused) || errors.Is(err, driver.ErrTemporary) || !strings.HasSuffix(err.Error(), tt.want) {
			t.Errorf("CheckRequest(%+v) = %v, want a lasting refusal that ends in %q", tt.request, err, tt.want)
		}
	}
}

func TestCheckKindIgnoresTheTTL(t *testing.T) {
	if err := storeutil.CheckKind(mutexes, driver.Request{Kind: driver.Mutex, TTL: 1}); err != nil {
		t.Error(err)
	}
}

func TestValidRequestPassesWithoutAllocating(t *testing.T) {
	for _, r := range []driver.Request{
		{Kind: driver.Mutex, TTL: time.Second},
		{Kind: driver.Permit, TTL: time.Second, Permits: 2, Capacity: 2},
	} {
		var err error
		if n := testing.AllocsPerRun(10, func() { err = storeutil.CheckRequest(semaphores, r) }); err != nil || n != 0 {
			t.Errorf("CheckRequest(%+v) = %v with %v allocations, want nil with none", r, err, n)
		}
	}
}
