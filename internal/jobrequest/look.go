package jobrequest

import (
	"context"
	"errors"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/admin"
	"github.com/holdfast-go/holdfast/internal/backoff"
	"github.com/holdfast-go/holdfast/internal/lockerr"
	"github.com/holdfast-go/holdfast/internal/record"
)

// The pause between two looks of Wait grows with the length of the run.
const minPoll, maxPoll = 100 * time.Millisecond, time.Second

// remindInterval is a little more than a replica needs to find a request.
const remindInterval = 2500 * time.Millisecond

// Look returns the request with the given ID, or the job's latest for "". It returns ErrGone an hour
// after the job's last request, or after 20 later ones. It ends a request that has passed its
// deadline, and so needs the right to write.
func Look(ctx context.Context, c *holdfast.Client, job, id string) (Request, error) {
	records, err := admin.Of(c).JobRecords(record.RequestPrefix + job)
	if err != nil {
		return Request{}, err
	}
	return look(ctx, records, job, id, record.ReportGrace)
}

// look gives a silent replica up only if the store has been reachable for grace, because an outage
// silences a live one too.
func look(ctx context.Context, records *record.Store, job, id string, grace time.Duration) (Request, error) {
	var abandonErr error
	r, err := change(ctx, records, job, id, 0, func(r record.RunRequest, age time.Duration) record.RunRequest {
		next := endIfLate(r, age)
		if next == r || State(next.State) != Lost {
			return next
		}
		if records.ReachableFor() < grace {
			return r
		}
		// This comes first, because nobody looks at a request again once it has ended.
		abandonErr = records.UpdateJob(ctx, job, 0, func(s *record.JobState, now time.Time) {
			s.Abandon(r.Host, r.Claimed, r.Claimed.Add(MaxSilence), now)
		})
		if abandonErr != nil {
			return r
		}
		return next
	})
	if err == nil {
		err = abandonErr
	}
	return r, err
}

// change returns the request with the given ID, or the latest for "". If that is the latest, the result
// of step replaces it. An earlier one has ended, and a write to it would move the latest's deadline.
func change(ctx context.Context, records *record.Store, job, id string, patience time.Duration,
	step func(r record.RunRequest, age time.Duration) record.RunRequest,
) (Request, error) {
	var found *record.RunRequest
	err := records.UpdateRequests(ctx, job, patience, func(all []record.RunRequest, age time.Duration) []record.RunRequest {
		if id == "" && len(all) > 0 {
			id = all[0].ID
		}
		i := indexOf(all, id)
		if found = nil; i < 0 {
			return nil
		}
		if found = &all[i]; i > 0 {
			return nil
		}
		before := *found
		if *found = step(before, age); *found == before {
			return nil
		}
		return all
	})
	switch {
	case err != nil:
		return Request{}, err
	case found == nil:
		return Request{}, ErrGone
	}
	return newRequest(job, *found), nil
}

// Wait returns the request once it has ended. It calls running, at most once, when it finds that a
// replica has claimed it. An error leaves the outcome unknown.
func Wait(ctx context.Context, c *holdfast.Client, r Request, running func(Request)) (Request, error) {
	begin, replied, announced := time.Now(), time.Now(), false
	for reminders := 0; !r.State.Ended(); {
		if r.State == Running && !announced {
			announced = true
			running(r)
		}
		if !announced && time.Since(begin) > time.Duration(reminders+1)*remindInterval {
			reminders++
			remind(ctx, c, r, reminders)
		}
		backoff.Sleep(ctx, min(minPoll+time.Since(begin)/20, maxPoll))
		switch latest, err := Look(ctx, c, r.Job, r.ID); {
		case err == nil:
			r, replied = latest, time.Now()
		case ctx.Err() != nil || errors.Is(err, ErrGone):
			return r, err
		case lockerr.IsPermanent(err) || time.Since(replied) > MaxOutage:
			return r, err
		}
	}
	return r, nil
}

// remind vouches for a pending request to the replicas that have started since it was made. They take
// none without that, because they cannot tell it from one that has run before the store lost its claim.
func remind(ctx context.Context, c *holdfast.Client, r Request, reminders int) {
	records, err := admin.Of(c).JobRecords(record.RequestPrefix + r.Job)
	if err != nil {
		return
	}
	if group, err := findGroup(ctx, records, r.Job); err == nil {
		_ = records.Notify(ctx, group, record.Notice{Job: r.Job, ID: r.ID, Reminders: reminders}, 0) // Another follows.
	}
}
