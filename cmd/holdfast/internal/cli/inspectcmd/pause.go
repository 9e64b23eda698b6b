package inspectcmd

import (
	"context"
	"fmt"
	"time"

	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/output"
	"github.com/holdfast-go/holdfast/internal/admin"
	"github.com/holdfast-go/holdfast/internal/jobbatch"
	"github.com/holdfast-go/holdfast/internal/output/timeline"
)

// changePause implements --pause and --resume for one job, which need no confirmation.
func (in *jobsCommand) changePause(ctx context.Context, action jobbatch.Action, r admin.Record) (err error) {
	if action == jobbatch.Pause {
		err = in.pauseJob(ctx, r)
	} else {
		err = in.resumeJob(ctx, r)
	}
	if err != nil || !in.JSON {
		return err
	}
	s, err := in.readJob(ctx, r.Name)
	if err != nil {
		return fmt.Errorf("the change was made, but the job cannot be shown: %w", err)
	}
	return output.WriteRecords(output.JobsJSON(s.jobs, s.groups, false)...)
}

func (in *jobsCommand) pauseJob(ctx context.Context, r admin.Record) error {
	if err := admin.Of(in.Store.Client).Job(r.Name).Pause(ctx); err != nil {
		return err
	}
	in.Out.Infof("paused", "job %q is paused until holdfast jobs --resume; a run in progress finishes", r.Name)
	return nil
}

// nameFirst returns the subject of a sentence that is true of each of the jobs.
func nameFirst(jobs []admin.Record) string {
	if len(jobs) == 1 {
		return fmt.Sprintf("job %q", jobs[0].Name)
	}
	return fmt.Sprintf("job %q, like %s,", jobs[0].Name, output.Count(len(jobs)-1, "other"))
}

func (in *jobsCommand) resumeJob(ctx context.Context, r admin.Record) error {
	next := timeline.ResumeTick(r, time.Local, time.Now())
	switch err := admin.Of(in.Store.Client).Job(r.Name).Resume(ctx, next); {
	case err != nil:
		return err
	case !r.State.Paused():
		in.Out.Infof("resumed", "job %q is not paused", r.Name)
	case next.Time.IsZero():
		in.Out.Infof("resumed", "job %q was resumed; skipped ticks are not made up", r.Name)
	default:
		in.Out.Infof("resumed", "job %q was resumed; its next tick is %s, and skipped ones are not made up", r.Name, next.Time.Format(time.DateTime+" MST"))
	}
	return nil
}
