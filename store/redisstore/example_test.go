package redisstore_test

import (
	"context"
	"errors"
	"fmt"
	"log"
	"time"

	"github.com/redis/go-redis/v9"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/store/redisstore"
)

// The code of docs/stores/redis.md.

func byURL(ctx context.Context) (*holdfast.Client, error) {
	return redisstore.Open(ctx, "redis://redis.example:6379?prefix=app:", nil)
}

func overYours(rdb *redis.Client) (*holdfast.Client, error) {
	return redisstore.New(rdb, &redisstore.Options{Prefix: "app:"})
}

func overYourCluster(addrs []string) (*holdfast.Client, error) {
	rdb := redis.NewClusterClient(&redis.ClusterOptions{
		Addrs:                      addrs,
		ContextTimeoutEnabled:      true,        // each request saves a goroutine
		ClusterStateReloadInterval: time.Second, // by itself a minute
		DialTimeout:                time.Second, // a node that is gone is given up sooner
		ReadTimeout:                time.Second, // and so is one that hangs
		DialerRetries:              1,
	})
	return redisstore.New(rdb, &redisstore.Options{Prefix: "app:"})
}

// They are compiled only: they name servers of the reader's.
var _, _, _ = byURL, overYours, overYourCluster

// Over the go-redis client of the program, which stays the program's.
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

// By URL, with what the URL does not say.
func ExampleOpen() {
	ctx := context.Background()
	locks, err := redisstore.Open(ctx, "redis://redis.example:6379?layout=string", &holdfast.Options{Label: "importer"})
	if err != nil {
		log.Fatal(err)
	}
	defer locks.Close(ctx)
	lease, err := locks.Mutex("import", nil).TryLock(ctx)
	if errors.Is(err, holdfast.ErrHeld) {
		return // somebody else imports
	}
	if err != nil {
		log.Fatal(err)
	}
	defer lease.Unlock()
}
