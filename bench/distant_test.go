package main

import (
	"context"
	"fmt"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
)

// BenchmarkDistant is W7 with a network in between: what servers and clients
// compute then counts for less than the way.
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
		if !c.in("W7") {
			continue
		}
		for _, goroutines := range []int{1, 64} {
			b.Run(fmt.Sprintf("%s-%d", c.name, goroutines), func(b *testing.B) {
				l, err := c.open(b.Context(), settings{Addr: addrs[0], Addrs: addrs, TTL: longTTL})
				if err != nil {
					b.Fatal(err)
				}
				defer l.Close()
				crew := newCrew(goroutines)
				if err := crew.run(context.WithoutCancel(b.Context()), l, 0, 2, time.Minute); err != nil { // warms up
					b.Fatal(err)
				}
				b.ResetTimer()
				crew = newCrew(goroutines)
				if err := crew.run(context.WithoutCancel(b.Context()), l, 0, (b.N+goroutines-1)/goroutines, time.Hour); err != nil {
					b.Fatal(err)
				}
				b.ReportMetric(quantile(sorted(crew.samples...), 0.99)/1e3, "p99-ms")
			})
		}
	}
}
