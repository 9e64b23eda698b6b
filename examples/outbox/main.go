// Outbox shows several workers that drain one table of messages. Each customer's messages belong
// to one shard, so they are delivered in order although workers join and leave.
//
//	go run ./examples/outbox
//
// It uses a temporary SQLite store. In a real system, each worker is a process of its own.
package main

import (
	"context"
	"errors"
	"fmt"
	"log"
	"os"
	"path/filepath"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/shard"
	_ "github.com/holdfast-go/holdfast/store/sqlitestore"
)

const shards, customers, messages = 6, 30, 600

func main() {
	if err := run(context.Background(), log.New(os.Stdout, "", 0)); err != nil {
		log.Fatal(err)
	}
}

func run(ctx context.Context, out *log.Logger) error {
	dir, err := os.MkdirTemp("", "outbox")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)
	locks, err := holdfast.Open(ctx, "sqlite:"+filepath.Join(dir, "locks"), nil)
	if err != nil {
		return err
	}
	defer locks.Close(ctx)
	box, err := openOutbox(ctx, filepath.Join(dir, "shop.db"))
	if err != nil {
		return err
	}
	defer box.db.Close()
	for i := range messages {
		customer := fmt.Sprint("customer:", i%customers)
		if err := box.add(ctx, newGroup(locks).Of(customer), customer); err != nil {
			return err
		}
	}

	// Each worker stays while the number of delivered messages is within its range.
	workers, running := errgroup.WithContext(ctx)
	for name, stay := range map[string][2]int{"A": {0, 400}, "B": {100, messages}, "C": {250, messages}} {
		workers.Go(func() error {
			box.awaitDelivered(running, stay[0])
			ctx, leave := context.WithCancel(running)
			go func() { box.awaitDelivered(ctx, stay[1]); leave() }()
			return work(ctx, name, newGroup(locks), box, out)
		})
	}
	if err := workers.Wait(); err != nil {
		return err
	}
	delivered, misplaced, err := box.audit(ctx)
	if err == nil {
		out.Printf("%d of %d messages delivered, %d twice or out of order", delivered, messages, misplaced)
	}
	return err
}

func newGroup(locks *holdfast.Client) *shard.Group {
	// With Retry, a message that cannot be delivered holds up only its own shard.
	return shard.New(locks, "outbox", shards, &shard.Options{Retry: true, Interval: 100 * time.Millisecond})
}

// work is one worker.
func work(ctx context.Context, name string, group *shard.Group, box *outbox, out *log.Logger) error {
	out.Printf("worker %s joins", name)
	defer out.Printf("worker %s has left", name)
	err := group.Run(ctx, func(ctx context.Context, i int, lease *holdfast.Lease) error {
		out.Printf("  shard %d goes to %s with token %d", i, name, lease.Token())
		for ; ctx.Err() == nil; time.Sleep(20 * time.Millisecond) {
			if err := box.deliverNext(ctx, i, lease); err != nil {
				return err
			}
		}
		return nil
	})
	if errors.Is(err, context.Canceled) {
		return nil
	}
	return err
}
