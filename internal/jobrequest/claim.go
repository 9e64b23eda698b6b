package jobrequest

import (
	"context"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/admin"
	"github.com/holdfast-go/holdfast/internal/backoff"
	"github.com/holdfast-go/holdfast/internal/lockerr"
	"github.com/holdfast-go/holdfast/internal/record"
)

// A Replica is a "holdfast cron" that claims requests.
type Replica struct {
	ID, Host string
	PID      int
}

// A Claim is a replica's attempt to serve one request. It is not safe for concurrent use.
type Claim struct {
	records *record.Store
	job, id string
	replica Replica

	written record.RunRequest // the claim as it was last sent
	takeBy  time.Time         // when the request would have expired
}

// NewClaim returns a Claim of the request in the notice. It sends nothing.
func NewClaim(c *holdfast.Client, n record.Notice, r Replica) (*Claim, error) {
	records, err := admin.Of(c).JobRecords(record.RequestPrefix + n.Job)
	return &Claim{records: records, job: n.Job, id: n.ID, replica: r}, err
}

// Take claims the request if it is pending, and reports whether the replica must now run the job and
// call Report. After an error it must be called again, because the claim may have arrived.
func (c *Claim) Take(ctx context.Context) (r Request, taken bool, err error) {
	asked, mine := time.Now(), false
	r, err = change(ctx, c.records, c.job, c.id, 0, func(r record.RunRequest, age time.Duration) record.RunRequest {
		if State(r.State) == Pending && age < TakeLimit {
			r.State, r.Replica, r.Claimed = string(Running), c.replica.ID, record.Stamp(asked)
			r.Host, r.PID = record.Cut(c.replica.Host, maxName), c.replica.PID
			c.written, c.takeBy = r, asked.Add(TakeLimit-age)
		}
		mine = State(r.State) == Running && r.Replica == c.replica.ID
		return r
	})
	switch {
	case err != nil || !mine || r.State != Running:
		return r, false, err
	case time.Now().After(c.takeBy):
		r.Progress = expired
		return r, false, c.Report(ctx, expired)
	}
	return r, true, nil
}

// Look is like the function [Look].
func (c *Claim) Look(ctx context.Context) (Request, error) {
	return look(ctx, c.records, c.job, c.id, record.ReportGrace)
}

// StartBy returns the time on this machine's wall clock after which the job must not start.
func (c *Claim) StartBy() time.Time { return c.written.Claimed.Add(startLimit) }

// Report records the end of the request, or with the state Running that the replica is alive. It does
// nothing once a later request has been made.
func (c *Claim) Report(ctx context.Context, p Progress) error {
	return c.records.UpdateRequests(ctx, c.job, 0, func(all []record.RunRequest, _ time.Duration) []record.RunRequest {
		switch {
		case len(all) == 0: // The store has lost its data.
			return []record.RunRequest{p.applyTo(c.written)}
		case all[0].ID != c.id:
			return nil
		}
		all[0] = p.applyTo(c.written)
		return all
	})
}

// Continue is like [Claim.Report], for the run of a replica that has died since its claim.
func Continue(ctx context.Context, c *holdfast.Client, job, id string, p Progress) error {
	records, err := admin.Of(c).JobRecords(record.RequestPrefix + job)
	if err != nil {
		return err
	}
	return records.UpdateRequests(ctx, job, 0, func(all []record.RunRequest, _ time.Duration) []record.RunRequest {
		if indexOf(all, id) != 0 {
			return nil
		}
		all[0] = p.applyTo(all[0])
		return all
	})
}

// Retry repeats the report of an outcome while the store is down, for at most MaxOutage.
func Retry(ctx context.Context, report func(context.Context) error) error {
	ctx, cancel := context.WithTimeout(ctx, MaxOutage)
	defer cancel()
	for ; ; backoff.Sleep(ctx, time.Second) {
		if err := report(ctx); err == nil || ctx.Err() != nil || lockerr.IsPermanent(err) {
			return err
		}
	}
}
