// Package jobrequest asks the replicas of "holdfast cron" for a manual run, through the store.
//
// A job has one record with its latest requests, of which only the first can be open. A requester adds
// one or joins the open one, and puts a notice into the group's inbox, which the replicas poll. Every
// step is a compare-and-set on the job's record, so a claim and an expiry exclude each other.
//
//	pending ──► running ──► succeeded, failed, interrupted or unstarted
//	   │          │ ▲
//	   ▼          ▼ │ the replica reports after all
//	untaken       lost
//
// Deadlines go by the record's age on the store's clock. Whoever reads a request after its deadline
// ends it, so nothing depends on the requester.
package jobrequest

import (
	"fmt"
	"slices"
	"time"

	"github.com/holdfast-go/holdfast/internal/record"
)

const (
	// TakeLimit is how long a request waits for a replica.
	TakeLimit = 15 * time.Second

	// startLimit is how long after a claim the job may start. It is well below MaxSilence, so that
	// the job of a lost request does not start later.
	startLimit = 20 * time.Second

	// BeatInterval is how often a replica confirms its claim.
	BeatInterval = 5 * time.Second

	// MaxSilence is how long a claim lasts without that.
	MaxSilence = 30 * time.Second

	// MaxOutage is how long a requester, and a replica with an outcome, wait for a store that is down.
	MaxOutage = 2 * time.Minute

	maxName, maxDetails = 100, 400 // bytes
)

// A State says how far a request has come.
type State string

// The states. In the last two, the job has not started for this request, and never will.
const (
	Pending     State = "pending"
	Running     State = "running" // a replica has claimed it
	Succeeded   State = record.Succeeded
	Failed      State = record.Failed
	Interrupted State = record.Interrupted
	Lost        State = "lost"      // the replica has fallen silent, so the outcome is unknown
	Unstarted   State = "unstarted" // the replica could not start the job, as when its lock is held
	Untaken     State = "untaken"   // it has expired or was withdrawn
)

// Ended reports whether there is nothing more to wait for.
func (s State) Ended() bool { return s != Pending && s != Running }

// A Request is a request as it was read. Anyone who can write to the store controls its strings.
type Request struct {
	ID  string
	Job string
	By  string // who asked

	Asked time.Time // on the requester's clock; zero if that is unknown

	// The replica that has claimed it, if any.
	Host    string
	PID     int
	Claimed time.Time // on its clock

	Progress
}

// Progress is the state of a request, and what is known of its end.
type Progress struct {
	State   State
	Code    int // the exit code that "holdfast cron --run" would have had
	Took    time.Duration
	Details string // why it has not succeeded
	Output  string // the masked end of a failed run's output, with --keep-output
}

func newRequest(job string, r record.RunRequest) Request {
	return Request{
		ID: r.ID, Job: job, By: r.By, Asked: r.Asked, Host: r.Host, PID: r.PID, Claimed: r.Claimed,
		State: State(r.State), Code: r.Code, Took: r.Ran, Details: r.Text, Output: r.Output,
	}
}

// applyTo returns r with this progress.
func (p Progress) applyTo(r record.RunRequest) record.RunRequest {
	r.State, r.Code, r.Ran = string(p.State), p.Code, p.Took
	r.Text = record.Cut(record.MaskSecrets(p.Details), maxDetails)
	r.Output = record.Cut(p.Output, record.MaxOutput)
	return r
}

var expired = Progress{State: Untaken, Details: fmt.Sprintf("no replica took the request within %v", TakeLimit)}

// endIfLate returns the latest request as it is at the given age of its record.
func endIfLate(r record.RunRequest, age time.Duration) record.RunRequest {
	switch state := State(r.State); {
	case state == Pending && age >= TakeLimit:
		return expired.applyTo(r)
	case state == Running && age >= MaxSilence:
		details := fmt.Sprintf("the replica took the request, and has been silent for %v", MaxSilence)
		return Progress{State: Lost, Details: details}.applyTo(r)
	}
	return r
}

func indexOf(all []record.RunRequest, id string) int {
	return slices.IndexFunc(all, func(r record.RunRequest) bool { return r.ID == id })
}
