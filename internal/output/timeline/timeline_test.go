package timeline

import (
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/admin"
	"github.com/holdfast-go/holdfast/internal/testutil/jobtest"
	"github.com/holdfast-go/holdfast/schedule"
	"github.com/holdfast-go/holdfast/store/memstore"
)

// A player acts out the life of a job, which is hourly at first, from midnight on.
type player struct {
	*testing.T
	client   *holdfast.Client
	schedule *schedule.Schedule
}

func (p *player) check(err error) {
	p.Helper()
	if err != nil {
		p.Fatal(err)
	}
}

func (p *player) timeline() Timeline {
	r, err := admin.Of(p.client).Record(p.Context(), "j")
	p.check(err)
	s, _ := schedule.Parse(r.Schedule)
	return New(r, s, time.Now())
}

// play takes a step, which is a duration or a verb with an optional outcome.
func (p *player) play(step string) {
	if d, err := time.ParseDuration(step); err == nil {
		time.Sleep(d)
		return
	}
	defer time.Sleep(time.Second)
	verb, outcome, _ := strings.Cut(step, ":")
	ctx, job, tick := p.Context(), admin.Of(p.client).Job("j"), p.schedule.Tick(time.Now())
	run := holdfast.RunInfo{Attempt: 1, Started: time.Now(), Outcome: holdfast.Outcome(outcome)}
	switch verb {
	case "daily":
		p.schedule = schedule.MustParse("CRON_TZ=UTC @daily")
		fallthrough
	case "load":
		p.check(jobtest.Register(ctx, p.client, "j", p.schedule.Tick(p.schedule.Next(time.Now()))))
	case "pause":
		p.check(job.Pause(ctx))
	case "resume":
		p.check(job.Resume(ctx, ResumeTick(p.timeline().Record, time.UTC, time.Now())))
	case "nostart":
		p.check(job.Report(ctx, holdfast.RunInfo{Tick: tick.Time, Started: run.Started, Outcome: holdfast.RunFailed}))
	case "manual":
		run.Manual = true
		p.check(job.Report(ctx, run))
	case "tick":
		r, err := p.client.OnceAt("j", tick, nil).Start(ctx)
		p.check(err)
		p.check(r.Report(run.Outcome, ""))
		p.check(r.Unlock())
	case "overlap":
		r, err := p.client.OnceAt("j", tick, nil).Start(ctx)
		p.check(err)
		p.check(admin.Overlap(r))
		if run.Overlapping, run.Token, run.Tick = true, r.Token(), r.Tick(); outcome != "" {
			p.check(job.Report(ctx, run))
		}
	default:
		p.Fatalf("unknown step %q", step)
	}
}

// summarize returns the job's state, its next tick and its events.
func summarize(t Timeline) string {
	next := "none"
	if tick := t.NextTick(); !tick.IsZero() {
		next = tick.UTC().Format("15:04")
	}
	parts := []string{string(Current(t.Record).Outcome), "next " + next}
	for _, e := range t.Events() {
		switch {
		case e.Gap == nil:
			parts = append(parts, Attempt(e.RunInfo)+" "+string(e.Outcome))
		case e.Gap.Paused:
			parts = append(parts, fmt.Sprintf("%d paused from %d", e.Gap.Ticks, e.Gap.First.UTC().Hour()))
		default:
			parts = append(parts, fmt.Sprintf("%d missed from %d", e.Gap.Ticks, e.Gap.First.UTC().Hour()))
		}
	}
	return strings.Join(parts, ", ")
}

func TestHistoryAndStateOfAJob(t *testing.T) {
	for _, tt := range []struct{ steps, want string }{
		{"load", "new, next 01:00"},
		{"load 61m", "new, next 02:00"},
		{"load 150m", "new, next 03:00, 2 missed from 1"},
		{"load pause 150m", "new, next none, 2 paused from 1"},
		{"load pause 150m resume", "new, next 03:00, 2 paused from 1"},
		{"load pause 150m resume 1h", "new, next 04:00, 1 missed from 3, 2 paused from 1"},
		{"load 1h nostart 1h nostart 30m", "failed, next 03:00, no start failed, no start failed"},
		{"load 1h nostart tick:succeeded", "succeeded, next 02:00, 1 succeeded, no start failed"},
		{"load manual:succeeded", "succeeded, next 01:00, manual succeeded"},
		{"tick:failed manual:running", "running, next 01:00, manual running, 1 failed"},
		{"tick:failed manual:running 10m", "interrupted, next 01:00, manual interrupted, 1 failed"},
		{"tick:failed manual:succeeded", "succeeded, next 01:00, manual succeeded, 1 failed"},
		{"tick:succeeded manual:failed", "failed, next 01:00, manual failed, 1 succeeded"},
		{"manual:succeeded tick:failed", "failed, next 01:00, 1 failed, manual succeeded"},
		{"tick:succeeded manual:failed 1h tick:succeeded", "succeeded, next 02:00, 1 succeeded, manual failed, 1 succeeded"},
		{"overlap:failed 1h overlap:succeeded 1h overlap", "started, next 03:00, overlap started, overlap succeeded, overlap failed"},
		{"tick:succeeded 2h nostart 2h tick:succeeded", "succeeded, next 05:00, 1 succeeded, 1 missed from 3, no start failed, 1 missed from 1, 1 succeeded"},
		{"tick:succeeded 90m pause 2h", "succeeded, next none, 2 paused from 2, 1 missed from 1, 1 succeeded"},
		{"tick:succeeded pause 3h resume", "succeeded, next 04:00, 3 paused from 1, 1 succeeded"},
		{"tick:succeeded pause 2h resume 2h tick:failed", "failed, next 05:00, 1 failed, 1 missed from 3, 2 paused from 1, 1 succeeded"},
		{"tick:succeeded pause 1200h resume 1h tick:succeeded", "succeeded, next 02:00, 1 succeeded, 100 paused from 1, 1 succeeded"},
		{"tick:succeeded pause resume 2h tick:succeeded", "succeeded, next 03:00, 1 succeeded, 1 missed from 1, 1 succeeded"},
		{"load tick:succeeded daily 5h", "succeeded, next 00:00, 1 succeeded"},
		{"load tick:succeeded daily 25h", "succeeded, next 00:00, 1 missed from 0, 1 succeeded"},
	} {
		synctest.Test(t, func(t *testing.T) {
			c, err := holdfast.New(memstore.NewServer().Store(), nil)
			p := &player{t, c, schedule.MustParse("CRON_TZ=UTC @hourly")}
			p.check(err)
			defer c.Close(t.Context())
			for step := range strings.FieldsSeq(tt.steps) {
				p.play(step)
			}
			if got := summarize(p.timeline()); got != tt.want {
				t.Errorf("after %s:\n got %s\nwant %s", tt.steps, got, tt.want)
			}
		})
	}
}
