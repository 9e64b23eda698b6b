package dial

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/redis/go-redis/v9"

	"github.com/holdfast-go/holdfast/internal/task"
)

func TestRequestToASilentSeedEndsWithTheStore(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		loader := &slotLoader{tasks: task.NewGroup(), requests: map[string]*slotsRequest{}}
		sent, ended := 0, 0
		silent := func(ctx context.Context, _ redis.Cmder) error {
			sent++
			select {
			case <-ctx.Done():
			case <-time.After(time.Hour):
			}
			time.Sleep(time.Millisecond)
			ended++
			return context.Canceled
		}
		if err := loader.fetch(t.Context(), "a", silent); !SeedMayAnswer(err) {
			t.Fatalf("first load: %v, want a slow seed", err)
		}
		start := time.Now()
		loader.tasks.Stop()
		loader.tasks.Wait()
		if took := time.Since(start); ended != 1 || took > time.Second {
			t.Errorf("after %v, %d requests had ended; want 1 at once", took, ended)
		}
		_ = loader.fetch(t.Context(), "b", silent)
		if synctest.Sleep(2 * time.Hour); sent != 1 {
			t.Errorf("%d requests were sent, want none after the first", sent)
		}
	})
}
