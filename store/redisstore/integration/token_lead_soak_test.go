//go:build soak

package integration

import (
	"context"
	"fmt"
	"sync"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
	"github.com/holdfast-go/holdfast/store/redisstore"
)

// However many tokens a load reserves, the clock passes them within 100 ms.
func TestTokensGrowAfterFlushUnderLoad(t *testing.T) {
	// Each load locks one name until ctx is done, and returns when it has stopped.
	for name, load := range map[string]func(context.Context, *testEnv, string){
		"1000 waiters per name": func(ctx context.Context, e *testEnv, name string) {
			m := e.open().Mutex(name, nil)
			var wg sync.WaitGroup
			for range 1000 {
				wg.Go(func() {
					for ctx.Err() == nil {
						_ = m.Do(ctx, func(context.Context, *holdfast.Lease) error { // ends with ctx
							time.Sleep(2 * time.Millisecond)
							return nil
						})
					}
				})
			}
			wg.Wait()
		},
		"the largest blocks": func(ctx context.Context, e *testEnv, name string) {
			for store := e.newStore(); ctx.Err() == nil; {
				w := e.newWaiter(store, ticketTTL)
				w.Name, w.Block = name, driver.MaxBlock
				w.acquire()
				e.release(w)
			}
		},
	} {
		t.Run(name, func(t *testing.T) {
			e := newEnv(t, redistest.Start(t, redistest.Spec{}), redisstore.HashLayout)
			witness, idle := e.open(), e.open()
			ctx, stop := context.WithCancel(t.Context())
			var wg sync.WaitGroup
			for i := range 40 {
				wg.Go(func() { load(ctx, e, fmt.Sprint("busy", i)) })
			}
			time.Sleep(5 * time.Second)
			stop() // these clients remember their tokens, and would raise the mark again
			wg.Wait()
			before := e.nextToken(witness, "k") // it exceeds the mark, and so all earlier tokens
			e.Do("FLUSHALL")
			time.Sleep(100 * time.Millisecond)
			e.checkIncreasing(before, e.nextToken(idle, "k"))
		})
	}
}
