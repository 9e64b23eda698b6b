package inspectcmd

import (
	"context"
	"fmt"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/output"
	"github.com/holdfast-go/holdfast/internal/output/timeline"
	"github.com/holdfast-go/holdfast/schedule"
)

// changePause implements --pause and --resume.
func (in *jobsCommand) changePause(ctx context.Context, name string) error {
	r, err := in.Record(ctx, name)
	switch {
	case err != nil:
		return err
	case r.Kind != output.KindOnce:
		return in.unknownJobError(ctx, name)
	case in.pause:
		err = in.pauseJob(ctx, r)
	default:
		err = in.resumeJob(ctx, r)
	}
	if err != nil || !in.JSON {
		return err
	}
	if r, err = in.Record(ctx, name); err != nil {
		return fmt.Errorf("the change was made, but the job cannot be shown: %w", err)
	}
	return output.WriteRecords(output.JobsJSON(recordList(r), false)...)
}

func (in *jobsCommand) pauseJob(ctx context.Context, r holdfast.Record) error {
	if err := in.Store.Client.Job(r.Name).Pause(ctx); err != nil {
		return err
	}
	in.Out.Infof("paused", "job %q is paused until holdfast jobs --resume; a run in progress finishes", r.Name)
	const others = "run --schedule, run --every, the Go, Python and Node APIs and cron of v0.4.0 ignore"
	if timeline.IsRegistered(r) {
		in.Out.Infof("paused", "only holdfast cron newer than v0.4.0 obeys a pause; %s it", others)
	} else {
		in.Out.WarnOnce(fmt.Sprintf("job %q may keep running, because no holdfast cron newer than v0.4.0 has loaded it, "+
			"and %s a pause; stop it where it is started", r.Name, others))
	}
	return nil
}

func (in *jobsCommand) resumeJob(ctx context.Context, r holdfast.Record) error {
	s, _ := schedule.Parse(r.Schedule) // a program may describe its ticks in any way
	next := timeline.New(r, s, time.Now()).ResumeTick()
	switch err := in.Store.Client.Job(r.Name).Resume(ctx, next); {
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
