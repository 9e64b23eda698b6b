//go:build unix

package clients

import (
	"context"
	"errors"
	"iter"
	"math/bits"
	"testing"

	"github.com/redis/go-redis/v9"

	"github.com/holdfast-go/holdfast/fence"
	"github.com/holdfast-go/holdfast/fence/redisfence"
	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
)

// takeItem is a block of docs/guides/rename.md.
func takeItem(ctx context.Context, rdb *redis.Client, key string, writer, other fence.Lease) (bool, error) {
	if err := redisfence.Do(ctx, rdb, writer, "EXISTS", key).Err(); err != nil {
		return false, err
	}
	left, err := redisfence.Do(ctx, rdb, other, "GET", key).Int()
	if err != nil || left <= 0 {
		return false, err
	}
	err = redisfence.Do(ctx, rdb, writer, "SET", key, left-1).Err()
	return err == nil, err
}

// beforeFencedKey is the context key of a func(redis.Cmder), which runs before each fenced command.
type beforeFencedKey struct{}

type beforeFencedHook struct{}

func (beforeFencedHook) DialHook(next redis.DialHook) redis.DialHook { return next }

func (beforeFencedHook) ProcessPipelineHook(next redis.ProcessPipelineHook) redis.ProcessPipelineHook {
	return next
}

func (beforeFencedHook) ProcessHook(next redis.ProcessHook) redis.ProcessHook {
	return func(ctx context.Context, cmd redis.Cmder) error {
		if before, ok := ctx.Value(beforeFencedKey{}).(func(redis.Cmder)); ok && cmd.Name() == "evalsha" {
			before(cmd)
		}
		return next(ctx, cmd)
	}
}

// newPausableRedis returns a client that honors beforeFencedKey.
func newPausableRedis(t *testing.T, addr string) *redis.Client {
	rdb := redis.NewClient(&redis.Options{Addr: addr, ReadTimeout: -1})
	rdb.AddHook(beforeFencedHook{})
	t.Cleanup(func() { rdb.Close() })
	return rdb
}

// A holder that loses the old name while it takes the new one has the earlier token of one name
// and the later token of the other. Only the page's order of the two reads is safe then.
func TestSellersInTwoStepsOfARenamingNeverSellTheSameItem(t *testing.T) {
	t.Parallel()
	rdb := newPausableRedis(t, redistest.Shared(t).Addr())
	const requests = 3 // of one sale
	for _, tokens := range [][2]int64{{1, 1}, {3, 3}, {1, 3}, {3, 1}} {
		// Each bit says which seller sends the next request.
		for order := range uint(1 << (2 * requests)) {
			if bits.OnesCount(order) != requests {
				continue
			}
			key, sales := servertest.Name(), 0
			servertest.Check(t, rdb.Set(t.Context(), key, 2, 0).Err())
			begin := func(writer, other fence.Lease) func() (redis.Cmder, bool) {
				next, stop := iter.Pull(func(yield func(redis.Cmder) bool) {
					ctx := context.WithValue(t.Context(), beforeFencedKey{}, func(cmd redis.Cmder) { yield(cmd) })
					if took, err := takeItem(ctx, rdb, key, writer, other); took {
						sales++
					} else if !errors.Is(err, fence.ErrStale) {
						t.Errorf("got %v, want a sale or ErrStale", err)
					}
				})
				t.Cleanup(stop)
				next()
				return next
			}
			send := []func() (redis.Cmder, bool){
				begin(fence.Token("old", 2), fence.Token("new", 2)),
				begin(fence.Token("new", tokens[0]), fence.Token("old", tokens[1])),
			}
			for i := range 2 * requests {
				send[order>>i&1]()
			}
			if left, err := rdb.Get(t.Context(), key).Int(); err != nil || left+sales != 2 {
				t.Errorf("tokens %v, order %06b: %d of 2 items were sold, and %d are left (%v)", tokens, order, sales, left, err)
			}
		}
	}
}
