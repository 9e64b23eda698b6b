package integration

import (
	"context"
	"errors"
	"strconv"
	"time"

	"github.com/redis/go-redis/v9"

	"github.com/holdfast-go/holdfast/store/internal/storetest"
	"github.com/holdfast-go/holdfast/test/testutil/worker"
)

func init() {
	worker.Register("count-without-lock", func(_ *worker.Worker, args []string) string {
		return countInWorker(args, func(increment func() error) error { return increment() })
	})
	worker.Register("count", func(w *worker.Worker, args []string) string {
		return countInWorker(args, func(increment func() error) error {
			lease := worker.Must(w.Client().Mutex("counter", nil).Lock(context.Background()))
			return errors.Join(increment(), storetest.Unlock(lease))
		})
	})
}

// countInWorker increments a number with GET and SET. Its arguments are an address and a count.
func countInWorker(args []string, guard func(func() error) error) string {
	ctx, rdb := context.Background(), redis.NewClient(&redis.Options{Addr: args[0], ReadTimeout: waitTimeout})
	increment := func() error { return rdb.Set(ctx, "count", worker.Must(rdb.Get(ctx, "count").Int())+1, 0).Err() }
	for range worker.Must(strconv.Atoi(args[1])) {
		if err := guard(increment); err != nil {
			return worker.Result(err)
		}
	}
	return "ok"
}

// startWorker returns a worker process that has connected.
func (e *testEnv) startWorker() *worker.Process {
	e.Helper()
	p := worker.Start(e, e.url(e.Addr(), "timeout="+waitTimeout.String()))
	p.Want("ok", "connect")
	return p
}

// startHolder starts a worker that holds the lock "held".
func (e *testEnv) startHolder(ttl time.Duration) *worker.Process {
	e.Helper()
	p := e.startWorker()
	p.Want("ok", "lock held %v", ttl)
	return p
}
