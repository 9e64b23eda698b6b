package snapshot

import (
	"slices"
	"time"
)

const (
	trendLength = time.Hour
	trendStep   = 10 * time.Second
)

// A Sample has the highest totals from its time until the next sample. They are -1 if unknown.
type Sample struct {
	At               time.Time
	Holders, Waiters int
}

// extendTrend returns a copy of trend that includes s and has no more than the last hour.
func extendTrend(trend []Sample, s *Snapshot, now time.Time) []Sample {
	sample := Sample{At: now, Holders: -1, Waiters: -1}
	if s.Err == nil && len(s.Failures) == 0 {
		sample.Holders = s.Totals.Holders + s.Omitted
		if !s.Waiters().Unknown() {
			sample.Waiters = s.Totals.Waiters
		}
	}
	trend = slices.DeleteFunc(slices.Clone(trend), func(old Sample) bool { return now.Sub(old.At) > trendLength })
	if len(trend) == 0 || now.Sub(trend[len(trend)-1].At) >= trendStep {
		return append(trend, sample)
	}
	last := &trend[len(trend)-1]
	last.Holders, last.Waiters = max(last.Holders, sample.Holders), max(last.Waiters, sample.Waiters)
	return trend
}
