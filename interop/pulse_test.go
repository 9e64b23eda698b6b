package interop

import (
	"cmp"
	"slices"
	"sync"
	"time"

	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
)

// A pulse tells for how long processes could not run, though they wanted to: each is
// asked for an answer every moment. One that sleeps for a reason of its own, such as
// a lock's, answers at once.
type pulse struct {
	stop chan struct{} // closed by end
	all  sync.WaitGroup

	mu   sync.Mutex // guards owed until all have ended
	owed [][2]int64 // from when to when an answer was awaited, in Unix milliseconds
}

// feel asks clients, and the server that they use.
func feel(server *redistest.Server, ds ...*Driver) *pulse {
	p := &pulse{stop: make(chan struct{})}
	asks := []func(){func() { _, _ = server.TryDo("PING") }}
	for _, d := range ds {
		asks = append(asks, func() { d.Call(Request{Op: "hello"}) })
	}
	for _, ask := range asks {
		p.all.Go(func() {
			for {
				select {
				case <-p.stop:
					return
				case <-time.After(10 * time.Millisecond):
				}
				asked := time.Now().UnixMilli()
				ask()
				p.mu.Lock()
				p.owed = append(p.owed, [2]int64{asked, time.Now().UnixMilli()})
				p.mu.Unlock()
			}
		})
	}
	return p
}

func (p *pulse) end() {
	close(p.stop)
	p.all.Wait()
	slices.SortFunc(p.owed, func(a, b [2]int64) int { return cmp.Compare(a[0], b[0]) })
}

// late is for how much of a time some process owed an answer. The pulse has ended.
func (p *pulse) late(from, to int64) (sum int64) {
	for _, o := range p.owed {
		if end := min(o[1], to); end > max(o[0], from) {
			sum += end - max(o[0], from)
			from = end
		}
	}
	return sum
}
