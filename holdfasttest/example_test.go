package holdfasttest_test

import (
	"context"
	"errors"
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/holdfasttest"
)

// importFeed is the code under test. It must not write once the lock is lost.
func importFeed(ctx context.Context, locks *holdfast.Client, write func(row int)) error {
	return locks.Do(ctx, "feed", func(ctx context.Context, lease *holdfast.Lease) error {
		for row := 0; ; row++ {
			if err := lease.Check(); err != nil {
				return err
			}
			write(row)
			select {
			case <-ctx.Done():
				return ctx.Err()
			case <-time.After(time.Second):
			}
		}
	})
}

// After a partition, the import must stop before another client acquires the lock. The
// 30-second TTL elapses instantly in a synctest bubble.
func TestImportStopsWhenPartitioned(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		lab := holdfasttest.New()
		defer lab.Close()
		worker, rival := lab.Client(nil), lab.Client(nil)

		var lastWrite time.Time
		imported := make(chan error, 1)
		go func() {
			imported <- importFeed(t.Context(), worker.Client, func(int) { lastWrite = time.Now() })
		}()
		time.Sleep(time.Hour)
		worker.Partition()

		lease, err := rival.Mutex("feed", nil).Lock(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		defer lease.Unlock()
		select {
		case err := <-imported:
			if !errors.Is(err, holdfast.ErrLost) {
				t.Errorf("import: %v, want a lost lock", err)
			}
		default:
			t.Error("the import is still running while another client holds the lock")
		}
		if !lastWrite.Before(time.Now()) {
			t.Error("the import wrote after it had lost the lock")
		}
	})
}

// Outside a synctest bubble, use a short TTL. Lose frees the lock without waiting for
// expiry, which helps if the code under test sets its own TTL.
func Example() {
	lab := holdfasttest.New()
	defer lab.Close()
	locks := lab.Client(nil)

	m := locks.Mutex("feed", &holdfast.MutexOptions{TTL: 3 * time.Second})
	err := m.Do(context.Background(), func(ctx context.Context, lease *holdfast.Lease) error {
		lab.Lose("feed")
		<-ctx.Done() // the work must stop when ctx is done
		return ctx.Err()
	})
	fmt.Println(errors.Is(err, holdfast.ErrLost))
	// Output: true
}
