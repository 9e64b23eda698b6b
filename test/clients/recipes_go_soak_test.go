//go:build soak && unix

package clients

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"time"

	"github.com/holdfast-go/holdfast"
)

// This file has the blocks of docs/recipes/go.md. TestGoBlocks in test/docs compares them with the page.

func addCredit(ctx context.Context, locks *holdfast.Client, email string, amount int) error {
	name := fmt.Sprintf("lock:credit:%x", sha256.Sum256([]byte(email)))
	mutex := locks.Mutex(name, &holdfast.MutexOptions{Wait: 10 * time.Second})
	return mutex.Do(ctx, func(ctx context.Context, _ *holdfast.Lease) error {
		credit, err := readCredit(ctx, email)
		if err != nil {
			return err
		}
		return writeCredit(ctx, email, credit+amount)
	})
}

func submit(ctx context.Context, locks *holdfast.Client, cart int) (status int, err error) {
	started := false
	err = locks.TryDo(ctx, fmt.Sprint("lock:submit:", cart), func(ctx context.Context, _ *holdfast.Lease) error {
		started = true
		return placeOrder(ctx, cart)
	})
	switch {
	case err == nil:
		return http.StatusCreated, nil
	case !started && errors.Is(err, holdfast.ErrHeld): // The work may return the ErrHeld of another lock.
		return http.StatusConflict, nil
	default:
		return http.StatusInternalServerError, err
	}
}

func importUnlessRunning(ctx context.Context, locks *holdfast.Client) error {
	mutex := locks.Mutex("lock:import", &holdfast.MutexOptions{MaxHold: time.Hour})
	started := false
	err := mutex.TryDo(ctx, func(ctx context.Context, _ *holdfast.Lease) error {
		started = true
		return importOrders(ctx)
	})
	if !started && errors.Is(err, holdfast.ErrHeld) {
		return nil // An earlier run has this lock.
	}
	return err
}

func pollIfDue(ctx context.Context, locks *holdfast.Client, period time.Duration) error {
	ran, err := locks.Once("lock:poll", period, nil).TryDo(ctx, func(ctx context.Context, _ *holdfast.Lease) error {
		return pollFeed(ctx)
	})
	if !ran && errors.Is(err, holdfast.ErrHeld) {
		return nil // An earlier period's run is still going, and this call has waited 3 s for it.
	}
	return err
}

func ensure[T any](ctx context.Context, locks *holdfast.Client, name string, read, build func(context.Context) (*T, error)) (*T, error) {
	mutex := locks.Mutex(name, &holdfast.MutexOptions{Wait: 250 * time.Millisecond})
	deadline := time.Now().Add(40 * time.Second)
	building := false // Another caller builds, and may outlast an outage.
	for {
		value, err := read(ctx)
		if value != nil || err != nil {
			return value, err
		}
		started := false
		err = mutex.Do(ctx, func(ctx context.Context, _ *holdfast.Lease) (err error) {
			started = true
			if value, err = read(ctx); value == nil && err == nil {
				value, err = build(ctx)
			}
			return err
		})
		building = errors.Is(err, holdfast.ErrHeld) || building && errors.Is(err, holdfast.ErrUnavailable)
		if started || !building || time.Now().After(deadline) {
			return value, err
		}
	}
}

func migrate(ctx context.Context, locks *holdfast.Client) error {
	mutex := locks.Mutex("lock:migrate", &holdfast.MutexOptions{Wait: 10 * time.Minute})
	return mutex.Do(ctx, func(ctx context.Context, _ *holdfast.Lease) error {
		return applyPendingMigrations(ctx)
	})
}

func chat(w http.ResponseWriter, r *http.Request, locks *holdfast.Client, id int, limit time.Duration) {
	mutex := locks.Mutex(fmt.Sprint("lock:chat:", id), &holdfast.MutexOptions{Wait: 10 * time.Second, MaxHold: limit})
	started := false
	err := mutex.Do(r.Context(), func(ctx context.Context, _ *holdfast.Lease) error {
		started = true
		// A canceled context does not end a blocked write.
		if err := http.NewResponseController(w).SetWriteDeadline(time.Now().Add(limit)); err != nil {
			slog.Warn("no write deadline; a middleware's writer may lack Unwrap", "error", err)
		}
		return writeAnswer(ctx, w, id) // reads the chat, writes and flushes each part, and saves the chat
	})
	if err == nil {
		return
	}
	slog.Info("the answer failed", "error", err)
	if started {
		panic(http.ErrAbortHandler) // shows the reader that the answer is incomplete
	}
	http.Error(w, "try again", http.StatusServiceUnavailable)
}

func preview(ctx context.Context, locks *holdfast.Client, id int) error {
	options := &holdfast.MutexOptions{Wait: 2 * time.Second, Patience: 2 * time.Second}
	lease, err := locks.Mutex(fmt.Sprint("lock:preview:", id), options).Lock(ctx)
	outage := errors.Is(err, holdfast.ErrUnavailable) || errors.Is(err, holdfast.ErrRefused) || errors.Is(err, holdfast.ErrNotReplicated)
	switch {
	case err == nil:
		defer lease.Unlock() // A lost lock does not matter here.
	case outage, errors.Is(err, holdfast.ErrHeld):
		slog.Warn("going on without the lock", "error", err)
	default:
		return err
	}
	return renderIfMissing(ctx, id)
}
