// Httpservice sells items from a stock in Redis. Any number of copies can run at once, because
// each sale takes the item's lock, and fences its read and its write.
//
//	go run ./examples/httpservice [-listen HOST:PORT] [-store URL] [-data HOST:PORT]
//
// It needs a Redis server, by default on localhost:6379. The locks and the data may be on
// different servers. In another terminal, put two hats on sale, and buy one:
//
//	redis-cli SET stock:hat 2
//	curl -X POST localhost:8080/sell/hat
//
// The first two requests print "sold", and the third prints "sold out". This command shows the
// token that the guard has recorded, in the field w:lock:item:hat:
//
//	redis-cli HGETALL '{stock:hat}:hf:fence'
//
// Start reading at sell.go.
package main

import (
	"context"
	"errors"
	"flag"
	"log"
	"net"
	"net/http"
	"os"
	"os/signal"
	"syscall"
	"time"

	"github.com/redis/go-redis/v9"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/monitor/slogmonitor"
	_ "github.com/holdfast-go/holdfast/store/redisstore" // registers redis://
)

func main() {
	address := flag.String("listen", "localhost:8080", "the address to serve")
	storeURL := flag.String("store", "redis://localhost:6379", "the URL of the Redis server that has the locks")
	dataAddress := flag.String("data", "localhost:6379", "the address of the Redis server that has the stock")
	flag.Parse()
	if err := run(*address, *storeURL, *dataAddress); err != nil {
		log.Fatal(err)
	}
}

func run(address, storeURL, dataAddress string) error {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	listener, err := net.Listen("tcp", address)
	if err != nil {
		return err
	}
	defer listener.Close()
	rdb := redis.NewClient(&redis.Options{Addr: dataAddress})
	defer rdb.Close()
	return serve(ctx, listener, storeURL, rdb)
}

// serve answers requests until ctx ends. It opens the Holdfast client first, and closes it last,
// with a context that the signal has not canceled.
func serve(ctx context.Context, listener net.Listener, storeURL string, rdb *redis.Client) error {
	locks, err := holdfast.Open(ctx, storeURL, &holdfast.Options{
		Monitors: []holdfast.Monitor{slogmonitor.New(nil)}, // logs failed renewals and lost locks
	})
	if err != nil {
		return err
	}
	mux := http.NewServeMux()
	mux.Handle("POST /sell/{item}", sellHandler(locks, rdb))
	server := &http.Server{Handler: mux, ReadHeaderTimeout: 10 * time.Second}

	failed := make(chan error, 1)
	go func() { failed <- server.Serve(listener) }()
	select {
	case err = <-failed:
	case <-ctx.Done():
	}

	// Let the requests finish and release their locks, and then close the client.
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), 20*time.Second)
	defer cancel()
	return errors.Join(err, server.Shutdown(ctx), locks.Close(ctx))
}
