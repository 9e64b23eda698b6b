package output

import (
	"github.com/holdfast-go/holdfast/internal/jobrequest"
	"github.com/holdfast-go/holdfast/internal/output/lockjson"
)

// A RunRequest is the result of "holdfast jobs --run --json".
type RunRequest struct {
	Name    string           `json:"name"`
	ID      string           `json:"id"`
	By      string           `json:"by,omitempty"`
	Joined  bool             `json:"joined,omitempty"`
	State   jobrequest.State `json:"state"`
	Host    string           `json:"host,omitempty"`
	PID     int              `json:"pid,omitempty"` // of the replica
	Code    int              `json:"code"`          // of the command
	Took    *float64         `json:"took,omitempty"`
	Details string           `json:"details,omitempty"`
	Output  string           `json:"output,omitempty"`
}

// NewRunRequest describes a request that has ended.
func NewRunRequest(r jobrequest.Request, joined bool, code int) RunRequest {
	return RunRequest{
		Name: r.Job, ID: r.ID, By: r.By, Joined: joined, State: r.State, Host: r.Host, PID: r.PID,
		Code: code, Took: lockjson.SecondsIfAny(r.Took), Details: r.Details, Output: r.Output,
	}
}

// WriteFailureOutput prints the kept output of a run that has just failed, which may be empty.
func (p *Printer) WriteFailureOutput(output string) error {
	if output == "" {
		return nil
	}
	return Write(quoteOutput(output, p.Sanitize))
}
