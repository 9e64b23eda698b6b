package console_test

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"sync/atomic"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/console"
	"github.com/holdfast-go/holdfast/shard"
)

// worker joins a group of 64 shards. At each call, its function asks whether it should fail.
func (e *env) worker(group, label string, fails func(shard int) bool) {
	g := shard.New(e.client(label), group, 64, &shard.Options{Retry: true, Logger: slog.New(slog.DiscardHandler)})
	ended := make(chan error)
	e.Cleanup(func() { <-ended })
	go func() {
		ended <- g.Run(e.Context(), func(_ context.Context, i int, _ *holdfast.Lease) error {
			if fails(i) {
				return errors.New("bad row")
			}
			return nil
		})
	}()
}

func never(int) bool { return false }

func TestGroupOfShardsIsOneRow(t *testing.T) {
	inBubble(t, func(e *env) {
		e.worker("<b>", "first", never)
		e.worker("<b>", "second", never)
		e.hold("<b>/64", "other")
		e.start(console.Options{})
		e.pass(2 * time.Minute)
		e.get("/").shows("64 of 64 shards on 2 workers", "<b>/64", "2 locks").omits("&lt;b&gt;/7", "<b>")
		e.get("/?q=<b>/").shows("65 locks")
		e.get("/lock?name=<b>").shows("64 of 64 shards served", "first", " 32 ").omits("No live worker", "<b>")
		e.get("/api/v1/lock?name=<b>").shows(`"group":{"shards":64,"served":64,"unserved":[],"workers":[{"owner":"`)
		e.get("/metrics").shows(`holdfast_store_shards{name="<b>"} 64`, `holdfast_store_shards_unserved{name="<b>"} 0`)
		if total := e.get("/api/v1/locks").data().Total; total != 66 {
			e.Errorf("the API lists %d locks, want all 66", total)
		}
	})
}

func TestShardsThatStayUnservedAreAProblem(t *testing.T) {
	inBubble(t, func(e *env) {
		var all atomic.Bool
		e.worker("g", "first", func(i int) bool { return i == 7 || all.Load() })
		e.start(console.Options{})
		e.pass(30 * time.Second)
		e.get("/lock?name=g").shows("63 of 64 shards served", "No live worker has shard 7.", "0-6, 8-63")
		e.get("/api/v1/locks?state=problem").lists("")
		e.pass(time.Minute)
		e.get("/?state=problem").shows("unserved shards: 1m")
		all.Store(true)
		e.pass(time.Minute)
		e.get("/metrics").shows(`holdfast_store_shards_unserved{name="g"} 64`)
	})
}

func TestShardsOfADeadWorkerAreUnservedBeforeTheyExpire(t *testing.T) {
	inBubble(t, func(e *env) {
		dead := e.client("dead")
		e.keep(dead.Semaphore("g", 2, &holdfast.SemaphoreOptions{NoRenew: true}).Acquire(e.Context(), 1))
		for _, name := range []string{"g/0", "g/1"} {
			e.keep(dead.Mutex(name, &holdfast.MutexOptions{NoRenew: true}).Lock(e.Context()))
		}
		e.start(console.Options{})
		e.pass(12 * time.Second)
		e.get("/metrics").shows(`holdfast_store_shards_unserved{name="g"} 0`)
		e.pass(8 * time.Second)
		e.get("/metrics").shows(`holdfast_store_shards_unserved{name="g"} 2`)
	})
}

func TestSemaphoreWithNumberedSlotsIsNoGroup(t *testing.T) {
	inBubble(t, func(e *env) {
		for i := range 2 {
			trainer := e.client("trainer")
			e.keep(trainer.Semaphore("gpus", 4, nil).Acquire(e.Context(), 1))
			e.keep(trainer.Mutex(fmt.Sprint("gpus/", i), nil).Lock(e.Context()))
		}
		e.start(console.Options{})
		e.get("/").shows("2 of 4 permits", "gpus/1")
		e.get("/metrics").omits(`name="gpus"`)
	})
}
