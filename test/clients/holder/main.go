//go:build linux

// Holder holds the locks that a test asks for, and reports when, by CLOCK_MONOTONIC.
//
//	holder url   opens the store in HOLDFAST_STORE
//	holder own   reaches the same sentinels with its own go-redis client
//	holder job   is a job of holdfast run, which works until its input ends or it gets SIGTERM
//
// The first two print "ready", and then read the requests "lock ID NAME" and "unlock ID". They
// report "ID begin TIME" after the grant, "ID end TIME" before they unlock or when they learn of a
// loss, and last "ID done", "ID lost ERROR" or "ID failed ERROR". A job reports only the first two,
// without an ID. The files holder.py and holder.cjs in ../testdata speak the same protocol.
package main

import (
	"bufio"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"log"
	"os"
	"os/signal"
	"strconv"
	"strings"

	"github.com/redis/go-redis/v9"
	"github.com/redis/go-redis/v9/logging"
	"golang.org/x/sys/unix"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/store/redisstore"
)

func main() {
	logging.Disable()
	url := os.Getenv("HOLDFAST_STORE")
	switch os.Args[1] {
	case "url":
		serve(holdfast.Open(context.Background(), url, nil))
	case "own":
		url, replicas, _ := strings.Cut(url, "?replicas=")
		hosts, master, _ := strings.Cut(strings.TrimPrefix(url, "redis+sentinel://"), "/")
		rdb := redis.NewFailoverClient(&redis.FailoverOptions{MasterName: master, SentinelAddrs: strings.Split(hosts, ",")})
		var o redisstore.Options
		o.Replicas, _ = strconv.Atoi(replicas)
		serve(redisstore.New(rdb, &o))
	case "job":
		work()
	}
}

func serve(locks *holdfast.Client, err error) {
	if err != nil {
		log.Fatal(err)
	}
	fmt.Println("ready")
	unlock := map[string]chan struct{}{}
	for in := bufio.NewScanner(os.Stdin); in.Scan(); {
		words := strings.Fields(in.Text())
		id := words[1]
		if words[0] == "unlock" {
			close(unlock[id])
			continue
		}
		told := make(chan struct{})
		unlock[id] = told
		go func() {
			switch err := hold(locks.Mutex(words[2], nil), id, told); {
			case err == nil:
				fmt.Println(id, "done")
			case errors.Is(err, holdfast.ErrLost):
				fmt.Printf("%s lost %q\n", id, err)
			default:
				fmt.Printf("%s failed %q\n", id, err)
			}
		}()
	}
}

func hold(m *holdfast.Mutex, id string, unlock <-chan struct{}) error {
	lease, err := m.Lock(context.Background())
	if err != nil {
		return err
	}
	fmt.Println(id, "begin", now())
	select {
	case <-unlock:
	case <-lease.Context().Done():
	}
	fmt.Println(id, "end", now())
	return cmp.Or(context.Cause(lease.Context()), lease.Unlock())
}

func work() {
	ctx, stop := signal.NotifyContext(context.Background(), unix.SIGTERM)
	fmt.Println("begin", now())
	go func() {
		_, _ = io.Copy(io.Discard, os.Stdin)
		stop()
	}()
	<-ctx.Done()
	fmt.Println("end", now())
}

func now() int64 {
	var t unix.Timespec
	_ = unix.ClockGettime(unix.CLOCK_MONOTONIC, &t) // Linux always has this clock.
	return t.Nano()
}
