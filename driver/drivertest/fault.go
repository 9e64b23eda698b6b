package drivertest

import (
	"slices"
	"time"

	"github.com/holdfast-go/holdfast/driver"
)

// A Method identifies a store method.
type Method string

// The methods into which a [Faulty] can inject faults.
const (
	Try     Method = "Try"
	Wait    Method = "Wait"
	Renew   Method = "Renew"
	Release Method = "Release"
	Break   Method = "Break"
	Inspect Method = "Inspect"

	Downgrade Method = "Downgrade"
	Tickets   Method = "Tickets"
	Transfer  Method = "Transfer"

	// Methods of [driver.ValueStore].
	Get       Method = "Get"
	Put       Method = "Put"
	WaitValue Method = "WaitValue"
	Values    Method = "Values"
	Now       Method = "Now"

	// Methods of [driver.Latcher].
	UpdateLatch Method = "UpdateLatch"
	Latch       Method = "Latch"
	WaitLatch   Method = "WaitLatch"
	Latches     Method = "Latches"

	// Methods of [driver.Proposer].
	Propose    Method = "Propose"
	Standing   Method = "Standing"
	Quarantine Method = "Quarantine"
	Admit      Method = "Admit"
	Withdraw   Method = "Withdraw"
)

// A Call records one call of a store method. Renew records one Call per hold,
// all with the same N.
type Call struct {
	N       int // sequence number within the Faulty, starting at 1
	Method  Method
	Name    string
	Owner   string
	At      time.Time
	Request driver.Request // set for Try, Wait and Propose
	Hold    driver.Hold    // set for Renew, Release, Downgrade and Transfer
}

// A Fault describes how the network treats one request and its reply. The zero
// value injects no fault. As on a real network, a delayed request still arrives
// after the caller has given up.
type Fault struct {
	// Before delays the request.
	Before time.Duration
	// After delays the reply.
	After time.Duration
	// LoseRequest drops the request before it reaches the store.
	LoseRequest bool
	// LoseReply drops the reply after the store has executed the request.
	LoseReply bool
	// Err is returned as soon as the request or reply is dropped, as when a
	// connection breaks. If Err is nil, the call blocks until its context is done
	// and then returns [driver.ErrUnknown].
	Err error
	// Again delivers one duplicate of the request per element. Each delay counts
	// from when the original arrived, or would have. Replies to duplicates are
	// discarded.
	Again []time.Duration
}

func (f Fault) isNoop() bool {
	return f.Before == 0 && f.After == 0 && !f.LoseRequest && !f.LoseReply && len(f.Again) == 0
}

// A callLog holds the past calls of a Faulty and the faults for future ones. It
// is guarded by Faulty.mu.
type callLog struct {
	n     int
	calls []Call
	next  map[Method][]Fault
	plan  func(Call) Fault
}

// nextSeq returns the sequence number for a new call.
func (f *Faulty) nextSeq() int {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.log.n++
	return f.log.n
}

// record logs c and returns the fault to inject into it.
func (f *Faulty) record(c Call) Fault {
	f.mu.Lock()
	c.At = time.Now()
	f.log.calls = append(f.log.calls, c)
	if q := f.log.next[c.Method]; len(q) > 0 {
		f.log.next[c.Method] = q[1:]
		f.mu.Unlock()
		return q[0]
	}
	plan := f.log.plan
	f.mu.Unlock()
	if plan == nil {
		return Fault{}
	}
	return plan(c)
}

// Plan sets a function that chooses the fault for each future call. Faults
// queued by [Faulty.Next] take precedence. The function may be called
// concurrently and may call methods of f. A nil plan injects no faults.
func (f *Faulty) Plan(plan func(Call) Fault) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.log.plan = plan
}

// Next queues faults for the next calls of m, one fault per call.
func (f *Faulty) Next(m Method, faults ...Fault) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.log.next[m] = append(f.log.next[m], faults...)
}

// Calls returns the recorded calls of the given methods in order. With no
// arguments it returns all recorded calls.
func (f *Faulty) Calls(ms ...Method) []Call {
	f.mu.Lock()
	defer f.mu.Unlock()
	var cs []Call
	for _, c := range f.log.calls {
		if len(ms) == 0 || slices.Contains(ms, c.Method) {
			cs = append(cs, c)
		}
	}
	return cs
}

// Forget clears the recorded calls.
func (f *Faulty) Forget() {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.log.calls = nil
}
