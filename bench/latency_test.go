package main

import (
	"context"
	"fmt"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
)

// BenchmarkDistant is W7 with added network latency, so that round trips matter more
// than CPU time.
//
//	go test -run '^$' -bench Distant -benchtime 500x -count 5
func BenchmarkDistant(b *testing.B) {
	var addrs []string
	for range 5 {
		link := redistest.NewLink(b, redistest.Start(b, redistest.Spec{}).Addr())
		link.Delay(time.Millisecond)
		addrs = append(addrs, link.Addr())
	}
	for _, c := range contestants() {
		if !c.runs("W7") {
			continue
		}
		for _, goroutines := range []int{1, 64} {
			b.Run(fmt.Sprintf("%s-%d", c.name, goroutines), func(b *testing.B) {
				l, err := c.open(b.Context(), settings{Addr: addrs[0], Addrs: addrs, TTL: longTTL})
				if err != nil {
					b.Fatal(err)
				}
				defer l.Close()
				pool := newWorkerPool(goroutines)
				if err := pool.run(context.WithoutCancel(b.Context()), l, 0, 2, time.Minute); err != nil { // warm up
					b.Fatal(err)
				}
				b.ResetTimer()
				pool = newWorkerPool(goroutines)
				if err := pool.run(context.WithoutCancel(b.Context()), l, 0, (b.N+goroutines-1)/goroutines, time.Hour); err != nil {
					b.Fatal(err)
				}
				b.ReportMetric(quantile(sorted(pool.samples...), 0.99)/1e3, "p99-ms")
			})
		}
	}
}
