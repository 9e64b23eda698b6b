//go:build soak

package zkstore

import (
	"context"
	"errors"
	"math/rand/v2"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
)

type work = func(context.Context, *holdfast.Lease) error

// countGrants calls try 200 times a second for six seconds, at random times and through random
// clients. Each winner works for 100 ms.
func countGrants(t *testing.T, clients []client, try func(client, work) error) int64 {
	var grants atomic.Int64
	var calls sync.WaitGroup
	random := rand.New(rand.NewPCG(1, 2))
	for at, end := time.Now(), time.Now().Add(6*time.Second); at.Before(end); {
		time.Sleep(time.Until(at))
		at = at.Add(time.Duration(random.ExpFloat64() * float64(time.Second/200)))
		c := clients[random.IntN(len(clients))]
		calls.Go(func() {
			err := try(c, func(context.Context, *holdfast.Lease) error {
				grants.Add(1)
				time.Sleep(100 * time.Millisecond)
				return nil
			})
			if err != nil && !errors.Is(err, holdfast.ErrHeld) {
				t.Error(err)
			}
		})
	}
	calls.Wait()
	return grants.Load()
}

func TestFrequentTriesGetAFreeLock(t *testing.T) {
	server, flush := serverWithSlowDisk(t)
	flush("10")()
	ctx := t.Context()
	mutex := func(c client, w work) error { return c.TryDo(ctx, "k", w) }
	permit := func(c client, w work) error { return c.Semaphore("k", 1, nil).TryDo(ctx, 1, w) }
	for _, c := range []struct {
		name    string
		clients int
		try     func(client, work) error
		want    int64
	}{
		{"mutex", 1, mutex, 30},
		{"mutex with eight clients", 8, mutex, 30},
		{"minimum hold", 1, func(c client, w work) error {
			return c.Mutex("k", &holdfast.MutexOptions{AtLeast: 200 * time.Millisecond}).TryDo(ctx, w)
		}, 8},
		{"semaphore", 1, permit, 15},
		{"semaphore with eight clients", 8, permit, 15},
	} {
		t.Run(c.name, func(t *testing.T) {
			url, clients := server.URL(t), make([]client, c.clients)
			for i := range clients {
				clients[i] = openClient(t, url)
			}
			grants := countGrants(t, clients, c.try)
			if t.Logf("%d grants", grants); grants < c.want {
				t.Errorf("want at least %d", c.want)
			}
		})
	}
}
