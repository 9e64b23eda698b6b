package jobrequest

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/admin"
	"github.com/holdfast-go/holdfast/internal/lockerr"
	"github.com/holdfast-go/holdfast/internal/record"
)

// patience is how long a requester repeats a request to a store that is unavailable.
const patience = 5 * time.Second

// These match the errors of this package. The texts of those errors do not name the job.
var (
	ErrNoCronJob = errors.New("it is not a job of holdfast cron, so no replica has its command")
	ErrNoReplica = errors.New("no live replica can run it")
	ErrGone      = errors.New("the request is no longer on record")
	ErrUnknown   = errors.New("the request may have been made")
)

// Check returns nil if a live replica can serve a request for the job. Its error matches ErrNoCronJob
// or ErrNoReplica unless the store has failed.
func Check(ctx context.Context, c *holdfast.Client, job string) error {
	records, err := admin.Of(c).JobRecords(record.RequestPrefix + job)
	if err != nil {
		return err
	}
	_, err = findGroup(ctx, records, job)
	return err
}

// findGroup returns the name of the job's group, also with ErrNoReplica.
func findGroup(ctx context.Context, records *record.Store, job string) (string, error) {
	state, err := records.GetJob(ctx, job, 0)
	if err != nil {
		return "", err
	}
	if state.Group == "" {
		return "", ErrNoCronJob
	}
	g, err := records.GetGroup(ctx, state.Group)
	if err != nil {
		return "", err
	}
	var cause string
	switch now := time.Now(); {
	case g.CanServe(state, now):
		return state.Group, nil
	case g.HasLiveReplica(now):
		cause = "no live replica has it; put it into their crontab, or use holdfast cron --run"
	default:
		cause = "its group has no live replica, or none whose clock is within two minutes of this machine's; start one, or use holdfast cron --run"
	}
	return state.Group, lockerr.Matching(errors.New(cause), ErrNoReplica)
}

// Ask requests a manual run, or joins the request that is pending or running. It has the errors of
// Check. After any error but ErrUnknown, the job does not start because of this call.
func Ask(ctx context.Context, c *holdfast.Client, job, by string) (r Request, joined bool, err error) {
	records, err := admin.Of(c).JobRecords(record.RequestPrefix + job)
	if err != nil {
		return r, false, err
	}
	group, obstacle := findGroup(ctx, records, job)
	if group == "" {
		return r, false, obstacle
	}
	// A replica that is stopping takes no new request, but may still be running one.
	r, err = look(ctx, records, job, "", 0)
	switch {
	case err != nil && !errors.Is(err, ErrGone):
		return Request{}, false, err
	case r.State == Running:
		return r, true, nil
	case obstacle != nil:
		return Request{}, false, obstacle
	}
	own := record.RunRequest{ID: rand.Text()[:16], By: record.Cut(by, maxName), State: string(Pending), Asked: record.Stamp(time.Now())}
	if r, err = addOrJoin(ctx, records, job, own); err != nil {
		return Request{}, false, err // No replica looks at a request without a notice.
	}
	joined = r.ID != own.ID
	if r.State != Pending {
		return r, joined, nil
	}
	// One who joins does this too, because the first requester may have died before it.
	if err = records.Notify(ctx, group, record.Notice{Job: job, ID: r.ID}, patience); err == nil {
		return r, joined, nil
	}
	return takeBack(ctx, c, r, joined, err)
}

func addOrJoin(ctx context.Context, records *record.Store, job string, own record.RunRequest) (Request, error) {
	var found record.RunRequest
	err := records.UpdateRequests(ctx, job, patience, func(all []record.RunRequest, age time.Duration) []record.RunRequest {
		if i := indexOf(all, own.ID); i >= 0 { // The reply to the write was lost.
			found = all[i]
			return nil
		}
		if len(all) > 0 {
			if all[0] = endIfLate(all[0], age); !State(all[0].State).Ended() {
				found = all[0]
				return nil
			}
		}
		found = own
		return slices.Insert(all, 0, own)
	})
	return newRequest(job, found), err
}

// takeBack finishes Ask after a notice that has failed, but may still arrive.
func takeBack(ctx context.Context, c *holdfast.Client, r Request, joined bool, cause error) (Request, bool, error) {
	if joined { // The first requester's notice decides.
		return r, true, nil
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), patience)
	defer cancel()
	switch r, err := Withdraw(ctx, c, r.Job, r.ID); {
	case err != nil:
		return Request{}, false, fmt.Errorf("%w: %w", ErrUnknown, cause)
	case r.State != Untaken:
		return r, false, nil
	}
	return Request{}, false, cause
}

// Withdraw ends a request unless a replica has claimed it, and returns it as it then is.
func Withdraw(ctx context.Context, c *holdfast.Client, job, id string) (Request, error) {
	records, err := admin.Of(c).JobRecords(record.RequestPrefix + job)
	if err != nil {
		return Request{}, err
	}
	return change(ctx, records, job, id, patience, func(r record.RunRequest, _ time.Duration) record.RunRequest {
		if State(r.State) != Pending {
			return r
		}
		return Progress{State: Untaken, Details: "the request was withdrawn before a replica took it"}.applyTo(r)
	})
}
