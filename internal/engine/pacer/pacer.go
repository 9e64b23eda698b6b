package pacer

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
	"github.com/holdfast-go/holdfast/internal/task"
	"github.com/holdfast-go/holdfast/internal/timerq"
)

// Config is what a Pacer needs from its client.
type Config struct {
	Timeout time.Duration   // the client's limit for one request
	Open    context.Context // canceled when the client begins to close
	Timers  *timerq.Timers

	// HoldLimit names an attempt's timeout for an error message.
	HoldLimit func(timeout time.Duration) lockerr.Limit
}

// A Pacer limits the attempts in flight on a driver.Pacer. The others wait in line for a slot.
type Pacer struct {
	config Config

	mu        sync.Mutex // guards the fields below and all slots
	initial   int        // the store's limit for the start of a burst
	limit     slotLimit
	inFlight  int
	sending   map[string]int       // the attempts in flight, by name
	lines     [lineCount]list.List // of *Slot
	nextLine  int
	byName    map[string][]*Slot // those in line
	repliedAt time.Time
	cutAt     time.Time
	outage    error // why an attempt could not reach the store since its latest reply, or nil
}

// The lines take turns, so that none can starve another.
const (
	NewLine      = iota // first attempts
	ResumedLine         // attempts that others may be waiting for, such as those with a ticket
	PriorityLine        // attempts with a fixed deadline
	lineCount
)

// A Slot is one attempt's place in line, and then its permission to be sent.
//
// The attempt's timeout counts from the store's latest reply, or from the arrival if that is later.
// A line that moves therefore costs no time, and a silent store fails all attempts as soon as it
// would without the line.
type Slot struct {
	pacer   *Pacer
	name    string
	timeout time.Duration
	start   time.Time     // of the timeout
	latest  time.Time     // the fixed deadline; zero if there is none
	due     time.Time     // the deadline of the caller's context, or zero
	changed chan struct{} // nil unless the attempt has had to wait

	line    int
	element *list.Element // nil unless it is in line
	limit   int           // the pacer's, at the admission; 0 unless the attempt is in flight
	Err     error         // why the attempt must not be sent

	// Discounted belongs to the engine's discountLineLocked, and is guarded by its queueSet.mu.
	Discounted time.Time
}

var errNotSent = fmt.Errorf("%w: the request was not sent, because this client's earlier ones were still unanswered", driver.ErrUnavailable)

// New returns a Pacer whose bursts start with the limit that store asks for.
func New(store driver.Pacer, c Config) *Pacer {
	p := &Pacer{config: c, initial: math.MaxInt32, limit: slotLimit{slots: math.MaxInt32}, byName: make(map[string][]*Slot)}
	p.sending = make(map[string]int)
	store.Pace(p.set)
	return p
}

func (p *Pacer) set(attempts int) {
	p.mu.Lock()
	defer p.mu.Unlock()
	attempts = max(attempts, 1)
	if attempts < p.initial { // Timeouts may have cut the limit further.
		p.limit.slots = min(p.limit.slots, attempts)
	} else {
		p.limit.slots = attempts
	}
	p.initial = attempts
	p.admitLocked()
}

// Enter returns a slot, which the caller must leave. If the slot is in line, it must wait first.
func (p *Pacer) Enter(name string, timeout time.Duration, due time.Time, line int) (s *Slot, inLine bool) {
	s = &Slot{pacer: p, name: name, timeout: timeout, start: time.Now(), due: due}
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.inFlight == 0 {
		// The server may have become slow since the last burst. After timeouts, however, the
		// burst has not ended: its calls only pause before their retries.
		p.limit = slotLimit{slots: p.limit.slots}
		burstEnded := s.start.Sub(p.cutAt) > 2*p.config.Timeout
		if p.limit.slots > p.initial || burstEnded {
			p.limit.slots = p.initial
		}
	}
	// The calls for one name, whose requests may hang, must not keep out all others.
	crowdedOut := p.sending[name] == 0 && len(p.sending) < min(p.limit.slots, minSlots)
	if p.inFlight < p.limit.slots || crowdedOut {
		s.admitLocked()
		return s, false
	}
	s.changed = make(chan struct{}, 1)
	p.byName[name] = append(p.byName[name], s)
	if line == PriorityLine {
		s.latest = s.start.Add(timeout)
	}
	s.joinLocked(line)
	return s, true
}

// Prioritize ends the wait of the name's attempts at the latest one timeout after since. P may be nil.
func (p *Pacer) Prioritize(name string, since time.Time) {
	if p == nil {
		return
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, s := range p.byName[name] {
		if latest := since.Add(s.timeout); s.latest.IsZero() || latest.Before(s.latest) {
			p.lines[s.line].Remove(s.element)
			s.latest = latest
			s.joinLocked(PriorityLine)
			s.signal()
		}
	}
}

// LastReply returns when the store last answered any attempt.
func (s *Slot) LastReply() time.Time {
	p := s.pacer
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.repliedAt
}

// admitLocked gives the free slots to attempts in line.
func (p *Pacer) admitLocked() {
	// One failed connection proves no outage, so the other attempts in flight decide.
	if p.outage != nil && p.inFlight == 0 {
		for i := range p.lines {
			for line := &p.lines[i]; line.Len() > 0; {
				line.Front().Value.(*Slot).endWaitLocked(p.outage)
			}
		}
		p.outage = nil
	}
	for p.outage == nil && p.inFlight < p.limit.slots && len(p.byName) > 0 {
		p.nextLine = (p.nextLine + 1) % lineCount
		line := &p.lines[p.nextLine]
		if line.Len() == 0 {
			continue
		}
		// Attempts with little time left would fail in quick succession, and each would add
		// to the server's backlog. The latest arrival has the most.
		s := line.Front().Value.(*Slot)
		if left := s.timeLeftOrFailLocked(); left > 0 && s.tooLateLocked(left) {
			s = line.Back().Value.(*Slot)
		}
		if s.timeLeftOrFailLocked() > 0 {
			s.admitLocked()
			s.endWaitLocked(nil)
		}
	}
}

// tooLateLocked reports whether s would probably get no reply within left, or before its caller leaves.
func (s *Slot) tooLateLocked(left time.Duration) bool {
	needed := s.pacer.limit.allowance(s)
	callerLeft := time.Until(s.due)
	// Once the caller has left, s serves the name's next one.
	callerLeaves := callerLeft > 0 && callerLeft < needed
	return callerLeaves || left < max(needed, share(s.timeout, usefulShare))
}

func (s *Slot) admitLocked() {
	p := s.pacer
	p.inFlight, s.limit = p.inFlight+1, p.limit.slots
	p.sending[s.name]++
}

func (s *Slot) joinLocked(line int) {
	s.line, s.element = line, s.pacer.lines[line].PushBack(s)
}

// endWaitLocked takes s out of its line.
func (s *Slot) endWaitLocked(err error) {
	p := s.pacer
	p.lines[s.line].Remove(s.element)
	p.byName[s.name] = slices.DeleteFunc(p.byName[s.name], func(x *Slot) bool { return x == s })
	if len(p.byName[s.name]) == 0 {
		delete(p.byName, s.name)
	}
	s.element, s.Err = nil, err
	s.signal()
}

func (s *Slot) signal() {
	task.Signal(s.changed)
}

// Deadline returns the end of the attempt, given its timeout.
func (s *Slot) Deadline(timeout time.Duration) time.Time {
	if s.latest.IsZero() {
		return s.start.Add(timeout)
	}
	return clock.Earlier(s.start.Add(timeout), s.latest)
}

// timeLeftOrFailLocked returns how much longer s may wait in line. If that time is up, it fails s.
func (s *Slot) timeLeftOrFailLocked() time.Duration {
	if s.element == nil {
		return 0
	}
	s.start = clock.Later(s.start, s.pacer.repliedAt)
	left := time.Until(s.Deadline(s.timeout))
	if left <= 0 {
		s.endWaitLocked(&lockerr.NoReplyError{Limit: s.pacer.config.HoldLimit(s.timeout), Err: errNotSent})
	}
	return left
}

// Wait blocks until s is admitted or has failed. If ctx is done first, it leaves s and returns false.
func (s *Slot) Wait(ctx context.Context) bool {
	p := s.pacer
	for {
		p.mu.Lock()
		if s.element != nil && p.config.Open.Err() != nil {
			s.endWaitLocked(driver.ErrClosed)
		}
		left := s.timeLeftOrFailLocked()
		p.mu.Unlock()
		if left <= 0 {
			return true
		}
		timer := p.config.Timers.After(left)
		select {
		case <-s.changed:
		case <-timer.Fired():
		case <-p.config.Open.Done():
		case <-ctx.Done():
		}
		timer.Stop()
		if ctx.Err() != nil {
			s.Leave()
			return false
		}
	}
}

// Leave gives up the slot or the place in line.
func (s *Slot) Leave() {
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

// Record adapts the limit to the result of Store.Try, whose context was ctx.
func (s *Slot) Record(ctx context.Context, latency time.Duration, err error) {
	p, now := s.pacer, time.Now()
	_, busy := errors.AsType[*driver.Busy](err)
	p.mu.Lock()
	defer p.mu.Unlock()
	switch {
	case err == nil, busy, lockerr.IsPermanent(err), errors.Is(err, driver.ErrTemporary):
		p.repliedAt, p.outage = now, nil
		p.limit.onReply(s, latency, len(p.byName) > 0)
	case ctx.Err() == context.DeadlineExceeded:
		p.cutLocked(s, latency, now)
	case ctx.Err() == nil && errors.Is(err, driver.ErrUnavailable):
		p.outage = lockerr.FromStore(err)
	}
}

// cutLocked lowers the limit after a timeout, once for the attempts that were in flight together. An
// attempt says nothing about the load if it had little company or little time, or if the others are
// answered in good time.
func (p *Pacer) cutLocked(s *Slot, latency time.Duration, now time.Time) {
	needed := share(s.timeout, usefulShare)
	if now.Sub(p.repliedAt) < latency { // The replies meanwhile show how long an attempt takes.
		needed = max(needed, p.limit.allowance(s))
	}
	if p.inFlight <= minSlots || latency < needed {
		return
	}
	p.limit.observe(s, s.timeout)
	showsLoad := p.limit.timeouts > floodShare
	sentAfterLastCut := now.Sub(p.cutAt) >= max(latency, share(p.config.Timeout, promptShare))
	if showsLoad && sentAfterLastCut {
		p.limit.lowerTo(p.inFlight / cutDivisor)
		p.cutAt = now
	}
}
