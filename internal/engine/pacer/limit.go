package pacer

import (
	"math"
	"time"
)

// Slow replies have two causes, which need opposite limits. A server that is distant or has a slow
// disk serves more calls with more slots. One that is saturated only takes longer, until attempts
// time out. Either can turn into the other at any time, and a latency alone does not tell them
// apart. The limit therefore keeps trying more slots, and takes them back if the latency follows.

const (
	// minSlots is the limit below which it is not lowered.
	minSlots = 4
	// maxWindow limits the attempts that make up the mean latency.
	maxWindow = 32

	// These are shares of an attempt's timeout.
	promptShare = 1.0 / 3 // a latency that is always tolerated
	ampleShare  = 5.0 / 6 // the most time that an attempt is thought to need
	usefulShare = 1.0 / 2 // the least time that an attempt should have

	// riseShare is how far the latency may get from its best towards the timeout.
	riseShare = 1.0 / 4
	// latencyMargin is the factor by which the next replies may be slower than the last ones.
	latencyMargin = 1.5
	// minTrial is the least factor by which a trial may raise the latency, which noise would hide.
	minTrial = 1.2
	// retreatPower takes back more slots than were added, so that a fleet's limits do not creep up.
	retreatPower = 1.5
	// minRetreat is the factor below which a rise counts as noise.
	minRetreat = 1.05
	// floodShare is the share of timeouts from which they are no exception.
	floodShare = 1.0 / 4
	// cutDivisor is large, because the server still has to work through the attempts that timed out.
	cutDivisor = 4
)

// A slotLimit is the number of attempts that may be in flight. It is guarded by Pacer.mu.
type slotLimit struct {
	slots int
	best  reading // the mean with the lowest latency since the last retreat

	mean     reading // of the recent attempts
	weight   float64 // their mean weight
	timeouts float64 // the share of that weight that has timed out
	samples  int     // since the mean was restarted
}

// A reading is a latency in seconds, and the limit under which its attempts were sent.
type reading struct{ latency, slots float64 }

// window returns about how many attempts make up the mean.
func (l *slotLimit) window() int { return min(l.slots, maxWindow) }

// proven reports whether the mean can be trusted. The first replies to a burst are its quickest.
func (l *slotLimit) proven() bool { return l.samples > l.window()/2 }

// observe adds an attempt to the mean. It weighs as much as it took, so that attempts with one round
// trip do not hide those with several.
func (l *slotLimit) observe(s *Slot, latency time.Duration) {
	l.samples = min(l.samples, maxWindow) + 1
	n, seconds := float64(min(l.samples, l.window())), max(latency, time.Microsecond).Seconds()
	l.weight += (seconds - l.weight) / n
	part := seconds / (n * l.weight)
	l.mean.latency += part * (seconds - l.mean.latency)
	l.mean.slots += part * (float64(s.limit) - l.mean.slots)
	l.timeouts *= 1 - part
	if latency >= s.timeout {
		l.timeouts += part
	}
	if s.limit > l.slots { // The mean starts again with the attempts under the lower limit.
		l.samples = 0
	}
}

// onReply adapts the limit to the reply for s. Needed says whether attempts are waiting in line.
func (l *slotLimit) onReply(s *Slot, latency time.Duration, needed bool) {
	l.observe(s, latency)
	if s.limit > l.slots {
		return
	}
	timeout := s.timeout.Seconds()
	good := l.mean.latency < max(l.best.latency, promptShare*timeout)
	enough := !needed && s.limit == l.slots // A later rise is then not the limit's doing.
	if !l.proven() || good || enough {
		l.best = l.mean
	}
	tolerated := max(minTrial*l.best.latency, l.best.latency+riseShare*(timeout-l.best.latency))
	if l.mean.latency > tolerated {
		l.retreat()
	} else if needed && l.hasRoom(s, latency) {
		l.slots++
	}
}

// hasRoom reports whether to try another slot. It assumes the worst: that the latency grows in
// proportion to the limit.
func (l *slotLimit) hasRoom(s *Slot, latency time.Duration) bool {
	prompt := promptShare * s.timeout.Seconds()
	if !l.proven() {
		return latency.Seconds()*float64(l.slots)/float64(s.limit) < prompt
	}
	worst := l.mean.latency * float64(l.slots) / l.mean.slots
	halfwayToTimeout := (l.mean.latency + s.timeout.Seconds()) / 2
	trial := min(latencyMargin*l.mean.latency, halfwayToTimeout)
	return worst < max(prompt, trial, minTrial*l.mean.latency)
}

// retreat lowers the limit as far as its own growth explains the latency's. The rest of the rise is
// the server's, so the present latency becomes the best.
func (l *slotLimit) retreat() {
	explained := min(l.mean.slots/l.best.slots, l.mean.latency/l.best.latency)
	if explained > minRetreat {
		l.lowerTo(int(l.mean.slots / math.Pow(explained, retreatPower)))
	}
	l.best = l.mean
}

func (l *slotLimit) lowerTo(slots int) { l.slots = min(l.slots, max(slots, minSlots)) }

// allowance returns the time within which s can expect its reply.
func (l *slotLimit) allowance(s *Slot) time.Duration {
	return min(share(time.Second, latencyMargin*l.mean.latency), share(s.timeout, ampleShare))
}

func share(d time.Duration, fraction float64) time.Duration {
	return time.Duration(float64(d) * fraction)
}
