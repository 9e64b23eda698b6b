package redisstore_test

import (
	"context"
	"errors"
	"fmt"
	"log"

	"github.com/redis/go-redis/v9"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/store/redisstore"
)

// This example uses an existing go-redis client, which the caller must close.
func ExampleNew() {
	ctx := context.Background()
	rdb := redis.NewClient(&redis.Options{Addr: "redis.example:6379", ContextTimeoutEnabled: true})
	defer rdb.Close()
	locks, err := redisstore.New(rdb, &redisstore.Options{Prefix: "app:"})
	if err != nil {
		log.Fatal(err)
	}
	defer locks.Close(ctx)
	err = locks.Do(ctx, "invoice:42", func(ctx context.Context, lease *holdfast.Lease) error {
		fmt.Println("token", lease.Token())
		return ctx.Err() // ctx ends if the lock is lost
	})
	if err != nil {
		log.Print(err)
	}
}

// This example opens a client from a URL, with additional client options.
func ExampleOpen() {
	ctx := context.Background()
	locks, err := redisstore.Open(ctx, "redis://redis.example:6379?layout=string", &holdfast.Options{Label: "importer"})
	if err != nil {
		log.Fatal(err)
	}
	defer locks.Close(ctx)
	lease, err := locks.Mutex("import", nil).TryLock(ctx)
	if errors.Is(err, holdfast.ErrHeld) {
		return // another process is importing
	}
	if err != nil {
		log.Fatal(err)
	}
	defer lease.Unlock()
}
