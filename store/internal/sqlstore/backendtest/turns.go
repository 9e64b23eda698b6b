package backendtest

import (
	"context"
	"sync"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
)

// WaiterGetsTurns checks that waiter gets a mutex that greedy locks in a tight loop. The length
// of the holds decides where a release falls between two polls, so it tries several.
func WaiterGetsTurns(t *testing.T, greedy, waiter *holdfast.Client) {
	ctx, stop := context.WithCancel(t.Context())
	var loops sync.WaitGroup
	defer loops.Wait()
	defer stop()
	for hold := 400 * time.Millisecond; hold < 500*time.Millisecond; hold += 20 * time.Millisecond {
		name := hold.String()
		loops.Go(func() {
			for ctx.Err() == nil {
				err := greedy.Mutex(name, nil).Do(t.Context(), func(context.Context, *holdfast.Lease) error {
					time.Sleep(hold)
					return nil
				})
				if err != nil {
					t.Error(err)
					return
				}
			}
		})
		for range 5 {
			time.Sleep(200 * time.Millisecond)
			lease, err := waiter.Mutex(name, &holdfast.MutexOptions{Wait: 5 * time.Second}).Lock(ctx)
			check(t, err)
			check(t, lease.Unlock())
		}
	}
}
