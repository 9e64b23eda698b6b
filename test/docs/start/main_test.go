// This is the example program in the READMEs. TestProgram runs it.
package main

import (
	"context"
	"errors"
	"log"

	"github.com/redis/go-redis/v9"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/fence/redisfence"
	_ "github.com/holdfast-go/holdfast/store/redisstore" // registers redis://
)

func main() {
	ctx := context.Background()
	locks, err := holdfast.Open(ctx, "redis://localhost:6379", nil)
	if err != nil {
		log.Fatal(err)
	}
	defer locks.Close(context.WithoutCancel(ctx))
	rdb := redis.NewClient(&redis.Options{Addr: "localhost:6379"})

	err = locks.Do(ctx, "lock:item:42", func(ctx context.Context, lease *holdfast.Lease) error {
		sold, err := redisfence.Do(ctx, rdb, lease, "GET", "sold:42").Int()
		if err != nil && !errors.Is(err, redis.Nil) {
			return err
		}
		log.Print("selling item ", sold+1)
		// If a later holder has read meanwhile, Redis rejects this write.
		return redisfence.Do(ctx, rdb, lease, "SET", "sold:42", sold+1).Err()
	})
	if err != nil {
		log.Print(err)
	}
}
