package agent

import (
	"errors"
	"fmt"
	"net/http"
	"strings"

	"github.com/holdfast-go/holdfast"
)

// A problem is the reply to a request that has failed.
type problem struct {
	status   int
	handle   holdfast.Handle // for a lease that was detached
	Code     string          `json:"code"`
	Message  string          `json:"error"`
	Warnings []string        `json:"warnings,omitempty"`
	Holder   *holder         `json:"holder,omitempty"` // after a wait that has timed out, if it is known
}

func newProblem(status int, code, message string) *problem {
	return &problem{status: status, Code: code, Message: message}
}

const (
	codeInvalid     = "invalid"
	codeUnavailable = "unavailable"
	codeReleased    = "released"
	codeDeadlock    = "deadlock"
)

var (
	errReleased    = newProblem(http.StatusGone, codeReleased, "the lease was released; draw a new ID for each acquisition")
	errDetached    = newProblem(http.StatusGone, "detached", "the lease was detached; only its handle can renew or release the lock")
	errNotGranted  = invalid("the lease was not granted yet; repeat the PUT until it returns 200")
	errExpired     = newProblem(http.StatusGone, "expired", "the lease was not renewed in time")
	errAbandoned   = newProblem(http.StatusGone, "abandoned", "the request was not repeated within 3 s; try again with a new ID")
	errUncollected = newProblem(http.StatusGone, "abandoned", "the program was blocked for a whole TTL during the adoption, so the lock was released")
	errUnknown     = newProblem(http.StatusGone, "unknown", "the agent does not know this lease; it may have been restarted")
	errStopping    = newProblem(http.StatusServiceUnavailable, "stopping", "the agent is stopping")
	errFull        = newProblem(http.StatusServiceUnavailable, "full", "the agent has 10,000 leases and waiting calls; release some, or start another agent")
	errUnconfirmed = newProblem(http.StatusServiceUnavailable, codeUnavailable, "the store has not confirmed the end of the lease yet; the agent keeps trying")
	errToken       = newProblem(http.StatusUnauthorized, "unauthorized", "the token is missing or wrong; send the agent's HOLDFAST_AGENT_TOKEN in the header Authorization: Bearer")
	errTooLarge    = newProblem(http.StatusRequestEntityTooLarge, "too_large", "the body is larger than 16 KiB, or 4 MiB for a batch, or 32 KiB for a line of a stream")
	errNoRoute     = newProblem(http.StatusNotFound, "not_found", "unknown request; use PUT or DELETE /v1/leases/ID, POST /v1/leases/ID/renew or GET /v1/leader")
)

func invalid(format string, args ...any) *problem {
	return newProblem(http.StatusBadRequest, codeInvalid, fmt.Sprintf(format, args...))
}

// libraryErrors is in order of precedence, because an error may match several.
var libraryErrors = []struct {
	err    error
	status int
	code   string
}{
	{holdfast.ErrInvalid, http.StatusBadRequest, codeInvalid},
	{holdfast.ErrNotDue, http.StatusConflict, "not_due"},
	{holdfast.ErrExhausted, http.StatusConflict, "exhausted"},
	{holdfast.ErrHeld, http.StatusConflict, "held"},
	{holdfast.ErrRevoked, http.StatusGone, "revoked"},
	{holdfast.ErrMaxHold, http.StatusGone, "max_hold"},
	{holdfast.ErrNoProgress, http.StatusGone, "no_progress"},
	{holdfast.ErrLost, http.StatusGone, "lost"},
	{holdfast.ErrKind, http.StatusConflict, "kind"},
	{holdfast.ErrCorrupt, http.StatusConflict, "corrupt"},
	{holdfast.ErrRefused, http.StatusServiceUnavailable, "refused"},
}

var optionNames = strings.NewReplacer(
	"; raise MaxHold", "; raise max_hold",
	"Lease.Progress more often, or raise ProgressTimeout", "progress more often, or raise the timeout",
	" in --schedule", " in the call's schedule",
)

func problemOf(err error) *problem {
	for _, known := range libraryErrors {
		if errors.Is(err, known.err) {
			p := newProblem(known.status, known.code, optionNames.Replace(err.Error()))
			p.Holder = holderIn(err)
			return p
		}
	}
	return newProblem(http.StatusServiceUnavailable, codeUnavailable, err.Error())
}
