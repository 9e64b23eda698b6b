package view

import (
	"fmt"
	"strings"
	"time"

	"github.com/holdfast-go/holdfast/console/internal/snapshot"
)

// The size of a chart in SVG units, as in the template. The page stretches it.
const chartWidth, chartHeight = 1000, 100

// A chart shows one total over time. Each has its own scale, because a few waiters would not show
// beside thousands of holders.
type chart struct {
	Title      string
	Start      time.Time
	Peak       int // -1 if no value is known
	PeakAt     time.Time
	Line, Area string // SVG paths, with gaps where the value is unknown
}

func newCharts(trend []snapshot.Sample) []chart {
	now := time.Now()
	return []chart{
		newChart("Holders", trend, now, func(s snapshot.Sample) int { return s.Holders }),
		newChart("Waiters", trend, now, func(s snapshot.Sample) int { return s.Waiters }),
	}
}

func newChart(title string, trend []snapshot.Sample, now time.Time, value func(snapshot.Sample) int) chart {
	c := chart{Title: title, Start: trend[0].At, Peak: -1}
	for _, s := range trend {
		if value(s) > c.Peak {
			c.Peak, c.PeakAt = value(s), s.At
		}
	}
	x := func(i int) int {
		if i == len(trend) {
			return chartWidth
		}
		return int(chartWidth * trend[i].At.Sub(c.Start) / max(now.Sub(c.Start), 1))
	}
	var line, area strings.Builder
	for i := 0; i < len(trend); i++ {
		first := i
		var steps strings.Builder
		for ; i < len(trend) && value(trend[i]) >= 0; i++ {
			if i+1 == len(trend) || value(trend[i+1]) != value(trend[i]) {
				fmt.Fprintf(&steps, "V%dH%d", c.y(value(trend[i])), x(i+1))
			}
		}
		if i > first {
			fmt.Fprintf(&line, "M%d %d%s", x(first), c.y(value(trend[first])), &steps)
			fmt.Fprintf(&area, "M%d %d%sV%[2]dz", x(first), chartHeight, &steps)
		}
	}
	c.Line, c.Area = line.String(), area.String()
	return c
}

func (c chart) y(value int) int { return chartHeight - chartHeight*value/max(c.Peak, 1) }
