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
	status  int
	Code    string `json:"code"`
	Message string `json:"error"`
}

const codeInvalid, codeUnavailable = "invalid", "unavailable"

var (
	errReleased  = &problem{http.StatusGone, "released", "the lease was released; draw a new ID for each acquisition"}
	errExpired   = &problem{http.StatusGone, "expired", "the lease was not renewed in time"}
	errAbandoned = &problem{http.StatusGone, "abandoned", "the request was not repeated within 3 s; try again with a new ID"}
	errUnknown   = &problem{http.StatusGone, "unknown", "the agent does not know this lease; it may have been restarted"}
	errStopping  = &problem{http.StatusServiceUnavailable, "stopping", "the agent is stopping"}
	errFull      = &problem{http.StatusServiceUnavailable, "full", "the agent has 10,000 leases and waiting calls; release some, or start another agent"}
	errToken     = &problem{http.StatusUnauthorized, "unauthorized", "the token is missing or wrong; send the agent's HOLDFAST_AGENT_TOKEN in the header Authorization: Bearer"}
	errTooLarge  = &problem{http.StatusRequestEntityTooLarge, "too_large", "the body is larger than 16 KiB"}
	errNoRoute   = &problem{http.StatusNotFound, "not_found", "unknown request; use PUT or DELETE /v1/leases/ID, POST /v1/leases/ID/renew or GET /v1/leader"}
)

func invalid(format string, args ...any) *problem {
	return &problem{http.StatusBadRequest, codeInvalid, fmt.Sprintf(format, args...)}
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
	{holdfast.ErrLost, http.StatusGone, "lost"},
	{holdfast.ErrKind, http.StatusConflict, "kind"},
	{holdfast.ErrCorrupt, http.StatusConflict, "corrupt"},
	{holdfast.ErrRefused, http.StatusServiceUnavailable, "refused"},
}

func problemOf(err error) *problem {
	for _, known := range libraryErrors {
		if errors.Is(err, known.err) {
			return &problem{known.status, known.code, strings.Replace(err.Error(), "; raise MaxHold", "; raise max_hold", 1)}
		}
	}
	return &problem{http.StatusServiceUnavailable, codeUnavailable, err.Error()}
}
