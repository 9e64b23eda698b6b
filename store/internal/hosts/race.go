package hosts

import (
	"cmp"
	"context"
	"net"
	"sync"

	"github.com/holdfast-go/holdfast/internal/task"
)

// A Greeting checks that a server replies, and returns the connection to use.
type Greeting func(context.Context, net.Conn) (net.Conn, error)

// Race returns the first connection on which greet succeeds. A frozen server still accepts
// connections, so net.Dialer would stay with it.
func Race(ctx context.Context, servers []Server, dial func(ctx context.Context, addr string) (net.Conn, error), greet Greeting) (winner net.Conn, _ error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	var wg sync.WaitGroup
	var once sync.Once
	dialErrs, greetErrs := make([]error, len(servers)), make([]error, len(servers))
	for i, s := range servers {
		done := make(chan struct{})
		wg.Go(func() {
			defer close(done)
			raw, err := dial(ctx, s.Addr)
			if dialErrs[i] = err; err != nil {
				return
			}
			c, err := greet(ctx, raw)
			if greetErrs[i] = err; err == nil {
				once.Do(func() { winner = c })
				cancel()
			}
			if err != nil || winner != c {
				raw.Close()
			}
		})
		task.AwaitBriefly(context.Background(), done, Stagger)
		if ctx.Err() != nil {
			break
		}
	}
	if wg.Wait(); winner != nil {
		return winner, nil
	}
	return nil, cmp.Or(append(greetErrs, dialErrs...)...) // a bad certificate says more than a closed port
}
