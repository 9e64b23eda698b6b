package record_test

import (
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/admin"
	"github.com/holdfast-go/holdfast/internal/record"
)

// changeTomorrow changes the state of the job "j" as a machine does whose clock is a day ahead.
func (e *env) changeTomorrow(c *client, change func(s *record.JobState, now time.Time)) {
	e.Helper()
	records, err := admin.Of(c.Client).JobRecords("j")
	e.must(err)
	e.must(records.UpdateJob(e.Context(), "j", 0, func(s *record.JobState, now time.Time) { change(s, now.AddDate(0, 0, 1)) }))
}

func (e *env) runByHand(c *client, outcome holdfast.Outcome) {
	e.Helper()
	time.Sleep(time.Second)
	e.must(admin.Of(c.Client).Job("j").Report(e.Context(), holdfast.RunInfo{Manual: true, Attempt: 1, Started: time.Now(), Outcome: outcome}))
}

func manualRun(outcome string) func(*record.JobState, time.Time) {
	return func(s *record.JobState, now time.Time) {
		s.Add(record.JobRun{Manual: true, Attempt: 1, Started: now, Outcome: outcome}, now)
	}
}

func TestResumeByAWrongClockSkipsNoLaterTick(t *testing.T) {
	inBubble(t, func(e *env) {
		c := e.open()
		e.must(admin.Of(c.Client).Job("j").Pause(e.Context()))
		e.changeTomorrow(c, func(s *record.JobState, now time.Time) { s.Pauses[0].Until = now })
		time.Sleep(time.Hour)
		e.runTick(c, nil)
	})
}

func TestSuccessByAWrongClockHidesNoLaterRun(t *testing.T) {
	inBubble(t, func(e *env) {
		c := e.open()
		e.changeTomorrow(c, manualRun(record.Succeeded))
		e.runTick(c, errJob)
		e.wantJob(c, "failed")
		e.runByHand(c, holdfast.RunSucceeded)
		if r := e.wantJob(c, ""); !r.LastSuccess.Equal(time.Now()) || !r.State.Runs[0].Started.Equal(time.Now()) {
			t.Errorf("the last success is at %v, and the runs are %+v", r.LastSuccess, r.State.Runs)
		}
	})
}

func TestFailureByAWrongClockHidesNoLaterRun(t *testing.T) {
	inBubble(t, func(e *env) {
		c := e.open()
		e.changeTomorrow(c, manualRun(record.Failed))
		e.wantJob(c, "failed")
		e.runTick(c, nil)
		e.wantJob(c, "")
		e.runByHand(c, holdfast.RunFailed)
		if r := e.wantJob(c, "failed"); !r.LastFailure.Started.Equal(time.Now()) {
			t.Errorf("the last failure is %+v", r.LastFailure)
		}
	})
}

func TestRegistrationByAWrongClockSkipsNoTick(t *testing.T) {
	inBubble(t, func(e *env) {
		c := e.open()
		register := func(s *record.JobState, now time.Time) {
			due := everyHour.Next(now)
			s.Register(record.Registration{Schedule: everyHour.String(), Due: due, Next: everyHour.Next(due), First: true}, nil, now)
		}
		e.changeTomorrow(c, register)
		e.changeTomorrow(c, func(s *record.JobState, _ time.Time) { register(s, time.Now()) })
		time.Sleep(66 * time.Minute)
		e.wantJob(c, "overdue")
	})
}

func TestReplicaWithAWrongClockDoesNotStayLive(t *testing.T) {
	g, now := new(record.GroupState), time.Now()
	g.Beat(record.Replica{ID: "ahead"}, now.AddDate(0, 0, 1))
	if g.HasLiveReplica(now.Add(time.Hour)) {
		t.Error("the replica is live an hour after its last sign of life")
	}
	g.Beat(record.Replica{ID: "behind"}, now.AddDate(0, 0, -1))
	if len(g.Replicas) != 2 {
		t.Errorf("a replica whose clock is behind has left %+v", g.Replicas)
	}
}
