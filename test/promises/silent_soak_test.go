//go:build soak && unix

package promises

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"sync"
	"testing"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
	"github.com/holdfast-go/holdfast/test/harness/stores"
)

// A sideline is what a client does besides holding its lock.
type sideline struct {
	name    string
	burst   bool // an earlier burst has left idle connections
	callers int  // each takes and releases free locks
	late    bool // the callers start just before the first renewal is overdue
	waits   bool // for a lock that is released once the connections are dead
}

var sidelines = []sideline{
	{name: "caller", callers: 1},
	{name: "crowd", burst: true, callers: 4},
	{name: "waiter", burst: true, waits: true},
	{name: "latecomers", burst: true, callers: 4, late: true},
	{name: "nothing"},
	{name: "burst", burst: true},
}

const (
	// maxStandstill is the time in which other calls must go on.
	maxStandstill = 15 * time.Second
	// maxWakeUp is the same for a waiter. A subscription of Redlock ends after 13 s of silence, and
	// the request that follows may meet another dead connection.
	maxWakeUp = 20 * time.Second
)

// A firewall forgets the connections of twenty clients for each TTL, each at another moment between
// two renewals. New connections work. With the short TTL it happens twice, because a client may
// have kept a dead connection from the first time.
func TestDeadConnectionsCostNoLock(t *testing.T) {
	const clients = 20
	deaths := map[time.Duration]int{10 * time.Second: 2, defaultTTL: 1}
	for variant, n := range map[string]need{"plain": alone, "tls": alone | secured} {
		onServers(t, stores.Without(stores.Embedded), n, variant, func(s *site) {
			direct := s.Deployment.Client(s, &holdfast.Options{Timeout: testutil.Timeout})
			servertest.Check(s, kind{name: "first", mode: mutex}.hold(s.Context(), direct, 0)) // creates the tables
			var all []*forgotten
			for ttl := range deaths {
				for i := range clients {
					f := &forgotten{sideline: sidelines[i%len(sidelines)], direct: direct, ttl: ttl}
					f.moment = ttl / 3 * time.Duration(2*i+1) / (2 * clients)
					f.client, f.link = s.remote()
					f.fill(s.Context())
					all = append(all, f)
				}
			}
			var wg sync.WaitGroup
			standstills := make([]time.Duration, len(all))
			for i, f := range all {
				wg.Go(func() {
					time.Sleep(f.ttl/3 - f.moment) // so that all die together
					for round := range deaths[f.ttl] {
						if round > 0 {
							f.fill(s.Context())
						}
						standstill, err := f.hold(s.Context(), fmt.Sprintf("%s-%d-%d", f.name, i, round))
						if !f.late {
							standstills[i] = max(standstills[i], standstill)
						}
						if err != nil {
							s.Errorf("TTL %v, dead after %v: %v", f.ttl, f.moment.Round(time.Millisecond), err)
							return
						}
					}
				})
			}
			wg.Wait()
			s.Logf("the slowest call or waiter went on after %v", slices.Max(standstills).Round(100*time.Millisecond))
		})
	}
}

// A forgotten is a client whose connections are to die.
type forgotten struct {
	sideline
	client *holdfast.Client
	link   stores.Link
	direct *holdfast.Client // another one, whose connections stay alive
	ttl    time.Duration
	moment time.Duration // from the grant to the death
}

// fill leaves the client with many idle connections, if its sideline has a burst.
func (f *forgotten) fill(ctx context.Context) {
	if !f.burst {
		return
	}
	f.link.Delay(20 * time.Millisecond) // so that the requests overlap
	defer f.link.Delay(0)
	var wg sync.WaitGroup
	for range 8 { // Only the connections matter, not the results.
		name := fmt.Sprint("fill", rand.Int64())
		wg.Go(func() { _ = kind{name: name, mode: mutex}.hold(ctx, f.client, 0) })
		wg.Go(func() { _, _ = f.client.Holder(ctx, name+"-read") }) // Reads are not batched.
	}
	wg.Wait()
}

// hold keeps a lock for a TTL after the connections have died. It returns how long the sideline stood still.
func (f *forgotten) hold(ctx context.Context, name string) (standstill time.Duration, err error) {
	held, err := f.client.Mutex(name, &holdfast.MutexOptions{TTL: f.ttl}).Lock(ctx)
	if err != nil {
		return 0, err
	}
	death, dead := time.Now().Add(f.moment), make(chan struct{})
	var others errgroup.Group
	for i := range f.callers {
		others.Go(func() error { return f.callAcross(ctx, fmt.Sprint(name, "-free", i), dead) })
	}
	if f.waits {
		others.Go(func() error { return f.waitAcross(ctx, name+"-wanted", dead) })
	}
	time.Sleep(time.Until(death))
	f.link.Forget()
	close(dead)
	err = others.Wait()
	standstill = time.Since(death)
	time.Sleep(f.ttl - standstill)
	if lost := held.Check(); lost != nil {
		return standstill, lost
	}
	return standstill, errors.Join(err, held.Unlock())
}

// callAcross returns when a call has succeeded that began after the connections died.
func (f *forgotten) callAcross(ctx context.Context, prefix string, dead <-chan struct{}) error {
	const pause = 300 * time.Millisecond
	start := f.moment // Earlier calls would only load the machine.
	if f.late {
		start = f.ttl/3 + 3*time.Second
	}
	time.Sleep(start - rand.N(pause))
	ctx, cancel := context.WithTimeout(ctx, maxStandstill)
	defer cancel()
	for i, afterDeath := 0, false; ; i++ {
		select {
		case <-dead:
			afterDeath = true
		default:
		}
		// Each call has its own name, because a release may have been lost.
		err := kind{name: fmt.Sprint(prefix, "-", i), mode: mutex}.hold(ctx, f.client, 0)
		if afterDeath && err == nil || ctx.Err() != nil {
			return err
		}
		time.Sleep(pause)
	}
}

// waitAcross waits for a lock whose release is announced on a dead connection.
func (f *forgotten) waitAcross(ctx context.Context, name string, dead <-chan struct{}) error {
	ctx, cancel := context.WithTimeout(ctx, f.moment+maxWakeUp)
	defer cancel()
	wanted := kind{name: name, mode: mutex}
	l, err := wanted.lock(ctx, f.direct)
	if err != nil {
		return err
	}
	next := wanted.start(ctx, f.client)
	<-dead
	return errors.Join(l.Unlock(), (<-next).unlock())
}
