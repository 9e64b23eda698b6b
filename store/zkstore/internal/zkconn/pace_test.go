package zkconn

import (
	"testing"
	"time"
)

func TestBurstStartsFromDistanceAndSpeed(t *testing.T) {
	const ms = time.Millisecond
	type probe struct{ write, first, last time.Duration }
	for name, tc := range map[string]struct {
		probes []probe
		want   int
		again  bool
	}{
		"near":                       {[]probe{{ms, ms / 2, ms}}, NearAttempts, false},
		"far":                        {[]probe{{50 * ms, 50 * ms, 51 * ms}}, 500, false},
		"very far":                   {[]probe{{300 * ms, 300 * ms, 300 * ms}}, maxAttempts, false},
		"slow":                       {[]probe{{50 * ms, 50 * ms, 450 * ms}}, 6, true},
		"slow with clumped replies":  {[]probe{{50 * ms, 450 * ms, 450 * ms}}, 6, true},
		"near after a starved start": {[]probe{{500 * ms, 500 * ms, 500 * ms}, {ms, ms, ms}}, NearAttempts, false},
		"far after a starved start":  {[]probe{{90 * ms, 90 * ms, 490 * ms}, {50 * ms, 50 * ms, 51 * ms}}, 500, false},
	} {
		var got int
		g := &gauge{timeout: 3 * time.Second, roundTrip: time.Second, report: func(n int) { got = n }}
		for _, p := range tc.probes {
			g.observeWrite(p.write)
			g.observeProbe(p.first, p.last)
		}
		if got != tc.want || g.needsProbe() != tc.again {
			t.Errorf("%s: the limit is %d and needsProbe %v, want %d and %v", name, got, g.needsProbe(), tc.want, tc.again)
		}
	}
}

func TestQuickerWriteExposesAProbeFromAStarvedStart(t *testing.T) {
	const ms = time.Millisecond
	var got int
	g := &gauge{timeout: 3 * time.Second, roundTrip: 200 * ms, report: func(n int) { got = n }}
	g.observeProbe(120*ms, 120*ms)
	g.observeWrite(40 * ms)
	if got != 33 || !g.needsProbe() {
		t.Errorf("the limit is %d and needsProbe %v, want 33 and true", got, g.needsProbe())
	}
}
