package main

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"time"

	"github.com/redis/go-redis/v9"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/fence/redisfence"
)

// sell takes one item from the stock. It reports whether the work under the lock has started, and
// whether the item was sold.
//
// The guard keeps its tokens in the key {stock:ITEM}:hf:fence. That key never expires, and even a
// read creates it, so sell first checks that the item exists.
//
// The context's deadline limits a sale. A request that go-redis has already sent ends at its
// ReadTimeout instead, unless rdb has ContextTimeoutEnabled.
func sell(ctx context.Context, locks *holdfast.Client, rdb *redis.Client, item string) (started, sold bool, err error) {
	ctx, cancel := context.WithTimeout(ctx, time.Minute) // limits the work
	defer cancel()
	if n, err := rdb.Exists(ctx, "stock:"+item).Result(); n == 0 {
		return false, false, err // an unknown item must not get a key for its tokens
	}
	mutex := locks.Mutex("lock:item:"+item, &holdfast.MutexOptions{Wait: 5 * time.Second})
	err = mutex.Do(ctx, func(ctx context.Context, lease *holdfast.Lease) error {
		started = true
		stock, err := redisfence.Do(ctx, rdb, lease, "GET", "stock:"+item).Int()
		if err != nil && !errors.Is(err, redis.Nil) { // a missing key counts as 0
			return err
		}
		if stock <= 0 {
			return nil
		}
		err = redisfence.Do(ctx, rdb, lease, "SET", "stock:"+item, stock-1).Err()
		sold = err == nil
		return err
	})
	return started, sold, err
}

// sellHandler turns the result of a sale into a status. A deadline can pass before the sale or
// during it, with the same error, so the handler asks whether the sale has started.
func sellHandler(locks *holdfast.Client, rdb *redis.Client) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		started, sold, err := sell(r.Context(), locks, rdb, r.PathValue("item"))
		switch {
		case sold: // the guard accepted the write, so it stands even after ErrLost
			fmt.Fprintln(w, "sold")
		case err == nil:
			http.Error(w, "sold out", http.StatusConflict)
		case !started && errors.Is(err, holdfast.ErrHeld):
			http.Error(w, "busy, try again", http.StatusServiceUnavailable)
		case !started: // an outage, a deadline, a missing permission or an invalid name
			slog.Error("lock", "error", err)
			http.Error(w, "nothing was sold", http.StatusServiceUnavailable)
		default:
			slog.Error("sell", "error", err)
			http.Error(w, "the sale was not confirmed", http.StatusInternalServerError)
		}
	}
}
