package docs

import (
	"context"
	"crypto/rand"
	"errors"
	"log"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/holdfasttest"
	"github.com/holdfast-go/holdfast/internal/testutil"
	_ "github.com/holdfast-go/holdfast/store/memstore"
)

// This file runs the Go blocks of guides/stuck-lock.md in real cycles.

// lockInReverse holds lock:account:2, and waits for lock:account:1 once the guide's code has acquired that.
func lockInReverse(ctx context.Context, locks *holdfast.Client) <-chan error {
	ctx, _ = testutil.CaptureLog(ctx) // The client may log the deadlock.
	result := make(chan error, 1)
	go func() {
		result <- locks.Do(ctx, "lock:account:2", func(ctx context.Context, _ *holdfast.Lease) error {
			time.Sleep(time.Second)
			return locks.Do(ctx, "lock:account:1", func(context.Context, *holdfast.Lease) error { return nil })
		})
	}()
	synctest.Wait()
	return result
}

func TestGuideBreaksDeadlock(t *testing.T) {
	var logged strings.Builder
	log := log.New(&logged, "", 0)
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		url := "memory:" + rand.Text()
		rival, err := holdfast.Open(ctx, url, nil)
		if err != nil {
			t.Fatal(err)
		}
		defer rival.Close(ctx)
		reverse := lockInReverse(ctx, rival)
		transfer := func(context.Context, *holdfast.Lease) error { return errors.New("the transfer ran") }

		locks, err := holdfast.Open(ctx, url, &holdfast.Options{Deadlocks: holdfast.BreakDeadlocks})
		if err != nil {
			t.Fatal(err)
		}
		defer locks.Close(ctx)
		err = locks.Do(ctx, "lock:account:1", func(ctx context.Context, _ *holdfast.Lease) error {
			return locks.Do(ctx, "lock:account:2", transfer) // this ctx carries lock:account:1
		})
		if errors.Is(err, holdfast.ErrDeadlock) {
			log.Print(err) // names the members, as does HeldError.Deadlock
		}

		if want := `holds "lock:account:2" and waits for "lock:account:1"`; !strings.Contains(logged.String(), want) {
			t.Errorf("the call returned %v and logged %q, want a deadlock whose member %s", err, &logged, want)
		}
		if err := <-reverse; err != nil {
			t.Errorf("the other member failed: %v", err)
		}
	})
}

func TestGuideShowsDeadlockOfBoundContext(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		lab := holdfasttest.New()
		defer lab.Close()
		locks := lab.Client(nil)
		reverse := lockInReverse(ctx, lab.Client(&holdfast.Options{Deadlocks: holdfast.BreakDeadlocks}).Client)
		ctx, _ = testutil.CaptureLog(ctx)

		outer, err := locks.Mutex("lock:account:1", nil).Lock(ctx)
		if err != nil {
			log.Fatal(err)
		}
		defer outer.Unlock()
		inner, err := locks.Mutex("lock:account:2", nil).Lock(outer.Bind(ctx)) // ctx alone would hide a cycle

		if err := errors.Join(err, inner.Unlock()); err != nil {
			t.Error(err)
		}
		if err := <-reverse; !errors.Is(err, holdfast.ErrDeadlock) {
			t.Errorf("the other member returned %v, want ErrDeadlock", err)
		}
	})
}
