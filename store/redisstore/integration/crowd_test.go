package integration

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"sync"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/testutil"
)

const crowdSize = 512

// lockOrGiveUp makes a call that is canceled at a random time, and unlocks what it gets.
func (e *faultEnv) lockOrGiveUp(name string, random *rand.Rand) {
	ctx, cancel := context.WithCancel(e.Context())
	defer cancel()
	defer time.AfterFunc(time.Microsecond<<random.IntN(19), cancel).Stop()
	// With the default TTL, a leftover lock would expire before the test gives up.
	l, err := e.client.Mutex(name, &holdfast.MutexOptions{TTL: time.Hour}).Lock(ctx)
	if err == nil {
		err = l.Unlock()
	}
	if err != nil && !errors.Is(err, context.Canceled) {
		e.Errorf("%s: %v", name, err)
	}
}

func TestCrowdThatIsCanceledAtRandomLeavesNothing(t *testing.T) {
	parallelOrLeakCheck(t)
	forEachClient(t, func(t *testing.T, cfg faultConfig) {
		cfg.adaptive = true
		e := newFaultEnv(t, cfg)
		e.enableInlineRequests()
		runCrowd := func(calls int) {
			var crowd sync.WaitGroup
			for i := range crowdSize {
				random := rand.New(rand.NewPCG(uint64(calls), uint64(i)))
				crowd.Go(func() {
					for call := range calls {
						e.lockOrGiveUp(fmt.Sprint(calls, "-", i, "-", call), random)
					}
				})
			}
			crowd.Wait()
		}
		runCrowd(4)

		// Without replies, a call can return only by its cancellation or after waitTimeout.
		e.link.HoldReplies(e.batchSHA)
		start := time.Now()
		runCrowd(1)
		if took := time.Since(start); took > waitTimeout*3/4 {
			t.Errorf("the canceled calls returned after %v", took)
		}
		e.link.Resume()
		testutil.Eventually(t, "no lock is held", func() bool { return len(e.Do("KEYS", e.key("[0-9]*")).([]any)) == 0 })
		// go-redis finishes a dial whose caller has left, and keeps that connection in its pool.
		const poolSize, outsidePool = 32, 4
		testutil.Eventually(t, "the connections fit into the pool", func() bool { return e.Clients() <= poolSize+outsidePool })
		// An acquire that was interrupted may still arrive until its deadline, and Close waits for
		// that. So Close needs more time than one request has.
		ctx, cancel := context.WithTimeout(t.Context(), 2*waitTimeout)
		defer cancel()
		e.must(e.client.Close(ctx))
		e.checkNoLeftovers()
	})
}
