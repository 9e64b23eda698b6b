package protocol

import (
	"time"

	"github.com/holdfast-go/holdfast/driver"
)

// Op is the type of a request.
type Op uint8

// The request types.
const (
	OpPropose Op = iota
	OpRepair     // a proposal to a node that lacks the hold
	OpRenew
	OpRelease
	OpGrace // a timer: the caller sends nothing and replies after a short delay
)

// Request is a request to one node.
type Request struct {
	Node     int
	Op       Op
	round    int
	Token    int64
	TTL      time.Duration
	MinHold  time.Duration
	RepeatAt time.Time // a proposal may execute until then, so repeat the release then
}

// Reply is the outcome of a Request.
type Reply struct {
	Request
	Err           error           // as returned by the node's method
	Sent          time.Time       // when the request was sent
	ValidFor      time.Duration   // the node keeps the hold for this long after Sent
	InFlightUntil time.Time       // a copy of the request may execute until then
	Released      driver.Released // set for OpRelease
}

// SetOutcome records the return values of a proposal or renewal.
func (r *Reply) SetOutcome(v driver.Validity, err error) {
	if r.Err = err; err == nil {
		r.Sent, r.ValidFor = v.Sent, v.TTL
	}
}

// Result is the outcome of Propose, Renew or Release.
type Result struct {
	Validity driver.Validity
	Released driver.Released
	Err      error
}
