package zkconn

import (
	"slices"
	"sync"
	"time"
)

const (
	// NearAttempts in flight keep a nearby server busy. One that is further away needs an attempt
	// for each attemptTime of its round trip, until the batches of writes are full.
	NearAttempts = 32
	maxAttempts  = 1024
	attemptTime  = 100 * time.Microsecond

	// An attempt on a new name causes about this many requests that no batch can combine.
	requestsPerAttempt = 3

	probeReads = 8
	maxProbes  = 4 // for one connection
)

// A gauge derives the limit that a burst starts from: as many attempts as the server's distance
// calls for, but no more than it can answer in a third of the timeout. It keeps the best readings of
// its connection, because the first ones are often taken while the process is busy starting.
type gauge struct {
	timeout time.Duration
	report  func(attempts int)

	mu        sync.Mutex
	roundTrip time.Duration // of a write
	probes    []probeTimes
	reported  int
}

// probeTimes says when the first and the last read of a probe were answered.
type probeTimes struct{ first, last time.Duration }

// observeWrite records how long a write took.
func (g *gauge) observeWrite(d time.Duration) {
	g.mu.Lock()
	defer g.mu.Unlock()
	if d < g.roundTrip {
		g.roundTrip = d
		g.reportLocked()
	}
}

func (g *gauge) observeProbe(first, last time.Duration) {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.probes = append(g.probes, probeTimes{first, last})
	g.reportLocked()
}

// needsProbe reports whether the server has looked slow, and deserves another chance.
func (g *gauge) needsProbe() bool {
	g.mu.Lock()
	defer g.mu.Unlock()
	return len(g.probes) < maxProbes && g.reported < g.neededLocked()
}

func (g *gauge) neededLocked() int {
	return int(min(max(g.roundTrip/attemptTime, NearAttempts), maxAttempts))
}

// spacingLocked returns how much each of several concurrent reads adds. A starved process gets their
// replies in a clump, so they count from the best round trip, which may be known only later.
func (g *gauge) spacingLocked() time.Duration {
	spacing := g.timeout
	for _, p := range g.probes {
		spacing = min(spacing, (p.last-min(p.first, g.roundTrip))/probeReads)
	}
	return spacing
}

func (g *gauge) reportLocked() {
	served := min(g.timeout/3/max(requestsPerAttempt*g.spacingLocked(), 1), maxAttempts)
	if n := min(g.neededLocked(), max(int(served), 4)); len(g.probes) > 0 && n != g.reported {
		g.reported = n
		g.report(n)
	}
}

// probe calls request, and sends several reads beside it. One round trip cannot tell a distant server
// from a slow one, but the replies of a distant one arrive together.
func (c *Conn) probe(request func() error) error {
	var replied [probeReads]time.Duration
	var reads sync.WaitGroup
	start := time.Now()
	for i := range replied {
		reads.Go(func() {
			_, _, _ = c.Exists(c.dialer.Root) // any reply will do
			replied[i] = time.Since(start)
		})
	}
	err := request()
	reads.Wait()
	if err == nil && c.Alive() {
		c.gauge.observeProbe(slices.Min(replied[:]), slices.Max(replied[:]))
	}
	return err
}
