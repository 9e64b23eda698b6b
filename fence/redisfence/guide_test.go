//go:build unix

package redisfence_test

import (
	"errors"
	"testing"

	"github.com/redis/go-redis/v9"

	"github.com/holdfast-go/holdfast/fence"
	"github.com/holdfast-go/holdfast/fence/redisfence"
	"github.com/holdfast-go/holdfast/holdfasttest"
	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
)

// Example needs a server, so this test runs it.
func TestExampleFencesTheBalance(t *testing.T) {
	server, lab := redistest.Start(t, redistest.Spec{}), holdfasttest.New()
	defer lab.Close()
	locks, rdb = lab.Client(nil).Client, redis.NewClient(&redis.Options{Addr: server.Addr(), ReadTimeout: testutil.Timeout})
	defer rdb.Close()
	server.Do("SET", "balance:7", 1000)
	former, err := locks.Mutex("account:7", nil).Lock(t.Context())
	if err := errors.Join(err, former.Unlock()); err != nil {
		t.Fatal(err)
	}

	Example()

	unaware := fence.Token(former.Name(), former.Token()) // like a holder that was paused
	if err := redisfence.Do(t.Context(), rdb, unaware, "SET", "balance:7", 0).Err(); !errors.Is(err, fence.ErrStale) {
		t.Errorf("a former holder's write returned %v, want ErrStale", err)
	}
	if balance, err := rdb.Get(t.Context(), "balance:7").Int(); balance != 1010 {
		t.Errorf("the balance is %d (%v), want 1010", balance, err)
	}
}
