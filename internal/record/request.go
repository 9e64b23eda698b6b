package record

import (
	"context"
	"time"

	"github.com/holdfast-go/holdfast/driver"
)

// These come before a job's name in that of its requests, and before a group's in that of its inbox.
// They are no longer than JobPrefix and GroupPrefix, so they fit every name that those fit.
const (
	RequestPrefix = "holdfast:run:"
	InboxPrefix   = "holdfast:inbox:"
)

// ServesRequests ends the ID of every replica. A requester of v0.10.0 asks no replica without it.
const ServesRequests = "r"

// maxRequests is how many outcomes a slow requester can still find.
const maxRequests = 20

// A RunRequest asks the replicas for a manual run. It must never have a field that reaches the job.
type RunRequest struct {
	ID    string `json:"id"`
	By    string `json:"by,omitempty"`
	State string `json:"state"` // a jobrequest.State

	Asked time.Time `json:"asked,omitzero"` // on the requester's clock; only for display

	// The replica that has claimed it.
	Replica string    `json:"replica,omitempty"`
	Host    string    `json:"host,omitempty"`
	PID     int       `json:"pid,omitempty"`
	Claimed time.Time `json:"claimed,omitzero"` // on its clock

	// Its end.
	Code   int           `json:"code,omitempty"`
	Ran    time.Duration `json:"ran_ns,omitempty"`
	Text   string        `json:"text,omitempty"`
	Output string        `json:"output,omitempty"`
}

// UpdateRequests calls change with a job's requests, the latest first, and the time since they were
// written, on the store's clock. It writes the result unless that is nil. See update for the rule that
// change must follow.
func (s *Store) UpdateRequests(ctx context.Context, job string, patience time.Duration, change func(all []RunRequest, age time.Duration) []RunRequest) error {
	return s.update(ctx, RequestPrefix+job, Requests, patience, func(r *Record, _ time.Time) (time.Duration, bool) {
		r.Requests = change(r.Requests, r.Age)
		r.Requests = r.Requests[:min(len(r.Requests), maxRequests)]
		for i := len(r.Requests) - 1; i > 0 && len(r.encode()) > driver.MaxValueBytes; i-- {
			r.Requests = r.Requests[:i]
		}
		return IdleTTL, r.Requests != nil
	})
}

// ReachableFor returns for how long all of the client's requests for records have succeeded.
func (s *Store) ReachableFor() time.Duration { return s.engine.ReachableFor() }
