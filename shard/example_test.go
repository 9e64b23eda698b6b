package shard_test

import (
	"context"
	"fmt"
	"log"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/shard"
	"github.com/holdfast-go/holdfast/store/memstore"
)

func Example() {
	ctx, stop := context.WithTimeout(context.Background(), time.Minute)
	defer stop()
	locks, err := memstore.New(nil, nil)
	if err != nil {
		log.Fatal(err)
	}
	defer locks.Close(context.Background())
	drain := func(ctx context.Context, i int, token int64) error {
		if i == 7 {
			fmt.Println("draining shard", i)
			stop()
		}
		<-ctx.Done()
		return nil
	}

	group := shard.New(locks, "outbox", 64, &shard.Options{Retry: true})
	err = group.Run(ctx, func(ctx context.Context, i int, lease *holdfast.Lease) error {
		return drain(ctx, i, lease.Token()) // ctx ends when the shard moves or is lost
	})
	fmt.Println(err)
	// Output:
	// draining shard 7
	// context canceled
}
