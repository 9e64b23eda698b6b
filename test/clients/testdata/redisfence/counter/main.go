//go:build unix

// Counter raises a counter; see redisCounter in fence_redis_soak_test.go.
package main

import (
	"context"
	"errors"
	"fmt"
	"log"
	"os"
	"os/signal"
	"strconv"
	"syscall"
	"time"

	"github.com/redis/go-redis/v9"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/fence"
	"github.com/holdfast-go/holdfast/fence/redisfence"
	_ "github.com/holdfast-go/holdfast/store/redisstore"
)

func main() {
	ctx := context.Background()
	key, places := os.Args[1], os.Args[3:]
	count, err := strconv.Atoi(os.Args[2])
	check(err)
	locks, err := holdfast.Open(ctx, os.Getenv("HOLDFAST_STORE"), nil)
	check(err)
	defer locks.Close(ctx)
	rdb := redis.NewUniversalClient(&redis.UniversalOptions{
		Addrs:         []string{"127.0.0.1:" + os.Getenv("PORT")},
		IsClusterMode: os.Getenv("TOPOLOGY") == "cluster",
	})
	for count > 0 {
		ttl := 30 * time.Second
		if len(places) > 0 {
			ttl = 2 * time.Second
		}
		lease, err := locks.Mutex(key, &holdfast.MutexOptions{TTL: ttl}).Lock(ctx)
		check(err)
		value, err := redisfence.Do(ctx, rdb, lease, "GET", key).Int()
		if err == nil || errors.Is(err, redis.Nil) {
			writer := fence.Lease(lease)
			if len(places) > 0 {
				if places[0] == "sending" { // Only the token is checked from there on.
					writer = fence.Token(key, lease.Token())
				}
				places = places[1:]
				pause()
			}
			err = redisfence.Do(ctx, rdb, writer, "SET", key, value+1).Err()
		}
		switch {
		case errors.Is(err, fence.ErrStale):
			fmt.Println("stale")
		case errors.Is(err, holdfast.ErrLost):
			fmt.Println("lost")
		default:
			check(err)
			count--
		}
		_ = lease.Unlock()
	}
}

// pause waits for SIGCONT, because another thread may receive SIGSTOP while this one goes on.
func pause() {
	continued := make(chan os.Signal, 1)
	signal.Notify(continued, syscall.SIGCONT)
	defer signal.Stop(continued)
	fmt.Println("paused")
	check(syscall.Kill(os.Getpid(), syscall.SIGSTOP))
	<-continued
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}
