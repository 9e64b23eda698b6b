package engine

import (
	"container/list"
	"context"
	"errors"
	"fmt"
	"math"
	"slices"
	"sync"
	"time"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/clock"
	"github.com/holdfast-go/holdfast/internal/lockerr"
)

// A pacer limits the attempts in flight on a driver.Pacer. The others wait in line for a slot.
type pacer struct {
	engine *Engine

	mu        sync.Mutex // guards the fields below and all slots
	initial   int        // the store's limit for the start of a burst
	limit     int
	inFlight  int
	sending   map[string]int       // the attempts in flight, by name
	lines     [lineCount]list.List // of *slot
	nextLine  int
	byName    map[string][]*slot // those in line
	best      time.Duration      // the lowest latency since no attempt was in flight
	repliedAt time.Time
	cutAt     time.Time
	outage    error // why an attempt could not reach the store since its latest reply, or nil
}

// The lines take turns, so that none can starve another.
const (
	newLine     = iota // first attempts
	resumedLine        // attempts that others may be waiting for, such as those with a ticket
	hurriedLine        // attempts with a fixed deadline
	lineCount
)

// minSlots is the limit below which timeouts do not cut it.
const minSlots = 4

// A slot is one attempt's place in line, and then its permission to be sent.
//
// The attempt's timeout counts from the store's latest reply, or from the arrival if that is later.
// A line that moves therefore costs no time, and a silent store fails all attempts as soon as it
// would without the line.
type slot struct {
	pacer   *pacer
	name    string
	timeout time.Duration
	start   time.Time     // of the timeout
	latest  time.Time     // the fixed deadline; zero if there is none
	changed chan struct{} // nil unless the attempt has had to wait

	line    int
	element *list.Element // nil unless it is in line
	limit   int           // the pacer's, at the admission; 0 unless the attempt is in flight
	err     error         // why the attempt must not be sent

	discounted time.Time // see discountLineLocked; guarded by queueSet.mu
}

var errNotSent = fmt.Errorf("%w: the request was not sent, because this client's earlier ones were still unanswered", driver.ErrUnavailable)

// newPacer returns nil unless the store asks for a limit.
func newPacer(e *Engine) *pacer {
	store, ok := e.store.(driver.Pacer)
	if !ok {
		return nil
	}
	p := &pacer{engine: e, initial: math.MaxInt32, limit: math.MaxInt32, byName: make(map[string][]*slot)}
	p.sending = make(map[string]int)
	store.Pace(p.set)
	return p
}

func (p *pacer) set(attempts int) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.initial = max(attempts, 1)
	p.limit = p.initial
	p.admitLocked()
}

// enter returns a slot, which the caller must leave. If the slot is in line, it must wait first.
func (p *pacer) enter(name string, timeout time.Duration, line int) (s *slot, inLine bool) {
	s = &slot{pacer: p, name: name, timeout: timeout, start: time.Now()}
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.inFlight == 0 {
		// The server may have become slow since the last burst. After timeouts, however, the
		// burst has not ended: its calls only pause before their retries.
		p.best = 0
		burstEnded := s.start.Sub(p.cutAt) > 2*p.engine.timeout
		if p.limit > p.initial || burstEnded {
			p.limit = p.initial
		}
	}
	// The calls for one name, whose requests may hang, must not keep out all others.
	crowdedOut := p.sending[name] == 0 && len(p.sending) < min(p.limit, minSlots)
	if p.inFlight < p.limit || crowdedOut {
		s.admitLocked()
		return s, false
	}
	s.changed = make(chan struct{}, 1)
	p.byName[name] = append(p.byName[name], s)
	if line == hurriedLine {
		s.latest = s.start.Add(timeout)
	}
	s.joinLocked(line)
	return s, true
}

// hurry ends the wait of the name's attempts at the latest one timeout after since.
func (p *pacer) hurry(name string, since time.Time) {
	if p == nil {
		return
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, s := range p.byName[name] {
		if latest := since.Add(s.timeout); s.latest.IsZero() || latest.Before(s.latest) {
			p.lines[s.line].Remove(s.element)
			s.latest = latest
			s.joinLocked(hurriedLine)
			s.signal()
		}
	}
}

func (p *pacer) lastReply() time.Time {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.repliedAt
}

// admitLocked gives the free slots to attempts in line.
func (p *pacer) admitLocked() {
	// One failed connection proves no outage, so the other attempts in flight decide.
	if p.outage != nil && p.inFlight == 0 {
		for i := range p.lines {
			for line := &p.lines[i]; line.Len() > 0; {
				line.Front().Value.(*slot).endWaitLocked(p.outage)
			}
		}
		p.outage = nil
	}
	for p.outage == nil && p.inFlight < p.limit && len(p.byName) > 0 {
		p.nextLine = (p.nextLine + 1) % lineCount
		line := &p.lines[p.nextLine]
		if line.Len() == 0 {
			continue
		}
		// Attempts with little time left would time out in quick succession, and each would add
		// to the server's backlog. The latest arrival has the most.
		s := line.Front().Value.(*slot)
		if left := s.timeLeftLocked(); left > 0 && left < s.timeout/2 {
			s = line.Back().Value.(*slot)
		}
		if s.timeLeftLocked() > 0 {
			s.admitLocked()
			s.endWaitLocked(nil)
		}
	}
}

func (s *slot) admitLocked() {
	p := s.pacer
	p.inFlight, s.limit = p.inFlight+1, p.limit
	p.sending[s.name]++
}

func (s *slot) joinLocked(line int) {
	s.line, s.element = line, s.pacer.lines[line].PushBack(s)
}

// endWaitLocked takes s out of its line.
func (s *slot) endWaitLocked(err error) {
	p := s.pacer
	p.lines[s.line].Remove(s.element)
	p.byName[s.name] = slices.DeleteFunc(p.byName[s.name], func(x *slot) bool { return x == s })
	if len(p.byName[s.name]) == 0 {
		delete(p.byName, s.name)
	}
	s.element, s.err = nil, err
	s.signal()
}

func (s *slot) signal() {
	select {
	case s.changed <- struct{}{}:
	default:
	}
}

// deadline returns the end of the attempt, given its timeout.
func (s *slot) deadline(timeout time.Duration) time.Time {
	if s.latest.IsZero() {
		return s.start.Add(timeout)
	}
	return clock.Earlier(s.start.Add(timeout), s.latest)
}

// timeLeftLocked returns how much longer s may wait in line. If that time is up, it fails s.
func (s *slot) timeLeftLocked() time.Duration {
	if s.element == nil {
		return 0
	}
	s.start = clock.Later(s.start, s.pacer.repliedAt)
	left := time.Until(s.deadline(s.timeout))
	if left <= 0 {
		s.endWaitLocked(&lockerr.NoReplyError{Limit: s.pacer.engine.holdLimit(s.timeout), Err: errNotSent})
	}
	return left
}

// wait blocks until s is admitted or has failed. If ctx is done first, it leaves s and returns false.
func (s *slot) wait(ctx context.Context) bool {
	p := s.pacer
	for {
		p.mu.Lock()
		if s.element != nil && p.engine.tasks.open.Err() != nil {
			s.endWaitLocked(driver.ErrClosed)
		}
		left := s.timeLeftLocked()
		p.mu.Unlock()
		if left <= 0 {
			return true
		}
		timer := p.engine.timers.After(left)
		select {
		case <-s.changed:
		case <-timer.Fired():
		case <-p.engine.tasks.open.Done():
		case <-ctx.Done():
		}
		timer.Stop()
		if ctx.Err() != nil {
			s.leave()
			return false
		}
	}
}

// leave gives up the slot or the place in line.
func (s *slot) leave() {
	p := s.pacer
	p.mu.Lock()
	defer p.mu.Unlock()
	if s.element != nil {
		s.endWaitLocked(nil)
	} else if s.limit > 0 {
		p.inFlight, s.limit = p.inFlight-1, 0
		p.sending[s.name]--
		if p.sending[s.name] == 0 {
			delete(p.sending, s.name)
		}
		p.admitLocked()
	}
}

// record adapts the limit to the result of Store.Try, whose context was ctx.
func (s *slot) record(ctx context.Context, latency time.Duration, err error) {
	p, now := s.pacer, time.Now()
	_, busy := errors.AsType[*driver.Busy](err)
	p.mu.Lock()
	defer p.mu.Unlock()
	switch {
	case err == nil, busy, lockerr.IsPermanent(err), errors.Is(err, driver.ErrTemporary):
		p.repliedAt, p.outage = now, nil
		p.raiseLocked(s, latency)
	case ctx.Err() == context.DeadlineExceeded:
		p.cutLocked(s, latency, now)
	case ctx.Err() == nil && errors.Is(err, driver.ErrUnavailable):
		p.outage = lockerr.FromStore(err)
	}
}

// raiseLocked adds a slot if one is needed, unless replies would then take too long. It assumes the
// worst: that the latency grows in proportion to the limit. The tolerated latency always exceeds the
// best one, so the limit keeps growing if the delay is not the client's doing.
func (p *pacer) raiseLocked(s *slot, latency time.Duration) {
	if p.best == 0 || latency < p.best {
		p.best = latency
	}
	tolerated := max(s.timeout/3, p.best+(s.timeout-p.best)/6)
	if len(p.byName) > 0 && float64(p.limit)*latency.Seconds() < float64(s.limit)*tolerated.Seconds() {
		p.limit++
	}
}

// cutLocked lowers the limit after a timeout, once for the attempts that were in flight together. It
// cuts deeply, because the server still has to work through them. An attempt that had little company
// or little time says nothing about the load.
func (p *pacer) cutLocked(s *slot, latency time.Duration, now time.Time) {
	showsLoad := p.inFlight > minSlots && latency >= s.timeout/2
	sentAfterLastCut := now.Sub(p.cutAt) >= max(latency, p.engine.timeout/3)
	if showsLoad && sentAfterLastCut {
		p.limit, p.cutAt = min(p.limit, max(p.inFlight/4, minSlots)), now
	}
}
