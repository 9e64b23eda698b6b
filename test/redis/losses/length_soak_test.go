//go:build soak && unix

package losses

import (
	"errors"
	"fmt"
	"sync"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
)

// A readiness probe opens the address of a server without a volume some seconds after its start.
// A new client is the first to arrive.
func TestPauseCountsFromTheFirstContact(t *testing.T) {
	runTrials(t, []trial{{"late address", proxied, func(r *rig) {
		r.hold()
		r.address.Refuse()
		r.address.Reset()
		r.restartEmpty()
		time.Sleep(pause + time.Second)
		r.rivalURL, r.veteran = r.url("redis://"+r.master.Addr()), false
		r.challenge()
		time.Sleep(500 * time.Millisecond)
		r.address.Accept()
		r.wantLost()
	}}})
}

func TestThousandsOfLostHoldsStayClosedOnASlowLink(t *testing.T) {
	const holds, sample = 10_000, 200
	for name, fault := range map[string]func(*site){"empty restart": (*site).restartEmpty, "flush": (*site).flush} {
		t.Run(name, func(t *testing.T) { // It needs the processors, so it is not parallel.
			s := &site{T: t}
			lone(s)
			link := redistest.NewLink(s, s.master.Addr())
			link.Delay(40 * time.Millisecond)
			holder, rival := s.open("redis://"+link.Addr()), s.client()
			s.use(rival)
			var wg sync.WaitGroup
			for first := range 500 {
				wg.Go(func() {
					for i := first; i < holds; i += 500 {
						s.take(mutex, call{Client: holder, name: fmt.Sprint(i), ttl: 10 * time.Minute})
					}
				})
			}
			wg.Wait()
			time.Sleep(2 * time.Second) // The holder listens for a flush.
			fault(s)
			start := time.Now()
			for i := range sample {
				wg.Go(func() {
					if _, err := mutex(t.Context(), call{Client: rival, name: fmt.Sprint(i * holds / sample)}); !errors.Is(err, holdfast.ErrHeld) {
						t.Errorf("a rival got %v, want ErrHeld", err)
					}
				})
			}
			wg.Wait()
			t.Logf("the rival had its answers after %v", time.Since(start).Round(time.Millisecond))
		})
	}
}
