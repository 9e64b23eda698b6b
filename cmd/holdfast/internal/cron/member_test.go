package cron

import (
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/cron/roster"
	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/driver/drivertest"
	"github.com/holdfast-go/holdfast/internal/admin"
	"github.com/holdfast-go/holdfast/internal/output/timeline"
	"github.com/holdfast-go/holdfast/internal/record"
)

const (
	daily    = jobA + "1 12 * * * ./ok\n"
	otherJob = "@yearly ./ok\n"

	leftTheCrontab = "warning 00:00 this job has left the crontab"
)

func (f *fleet) kill(r *replica) {
	r.dead.Store(true)
	r.net.Partition(driver.ErrUnavailable)
	r.cancel()
}

func (f *fleet) reload(r *replica, text string) {
	r.reloads <- f.parse(text)
	synctest.Wait()
}

func TestJobIsRemovedOnlyOnEvidence(t *testing.T) {
	for name, c := range map[string]struct {
		removed bool
		leave   func(f *fleet, first, second *replica)
	}{
		"both reload": {true, func(f *fleet, first, second *replica) {
			f.reload(first, otherJob)
			f.reload(second, otherJob)
		}},
		"both reload and are replaced": {true, func(f *fleet, first, second *replica) {
			f.reload(first, otherJob)
			f.reload(second, otherJob)
			first.stop()
			second.stop()
			f.start(otherJob)
		}},
		"a rolling deployment comes first": {true, func(f *fleet, first, second *replica) {
			third := f.start(jobA + "1 * * * * ./ok")
			time.Sleep(time.Second)
			first.stop()
			second.stop()
			time.Sleep(time.Second)
			f.reload(third, otherJob)
		}},
		"sixty other reloads follow": {true, func(f *fleet, first, second *replica) {
			f.reload(second, otherJob)
			for i := range 60 {
				f.reload(first, fmt.Sprintf("%d 23 1 1 * ./ok", i))
			}
		}},
		"the other is killed": {false, func(f *fleet, first, second *replica) {
			f.reload(first, otherJob)
			f.kill(second)
		}},
		"the other stops": {false, func(f *fleet, first, second *replica) {
			f.reload(first, otherJob)
			second.stop()
		}},
		"a deployment drops it": {false, func(f *fleet, first, second *replica) {
			f.start(otherJob)
			first.stop()
			second.stop()
		}},
		"no replica is left": {false, func(f *fleet, first, second *replica) {
			f.reload(first, otherJob)
			f.reload(second, otherJob)
			first.stop()
			second.stop()
		}},
		"the file is emptied": {false, func(f *fleet, first, second *replica) {
			f.reload(first, "")
			f.reload(second, "")
		}},
		"only a job with --each is left": {false, func(f *fleet, first, second *replica) {
			f.reload(first, "# holdfast: --each\n"+otherJob)
			f.reload(second, "# holdfast: --each\n"+otherJob)
		}},
		"the file is emptied after its removal": {true, func(f *fleet, first, second *replica) {
			f.reload(first, otherJob)
			f.reload(second, otherJob)
			f.reload(first, "")
			f.reload(second, "")
		}},
		"it runs again": {false, func(f *fleet, first, second *replica) {
			f.reload(first, otherJob)
			f.reload(second, otherJob)
			time.Sleep(time.Minute)
			f.newReplica().RunNow(f.Context(), f.parse(jobA + "1 * * * * ./ok")[0])
		}},
	} {
		inStep(t, func(f *fleet) {
			const hourly = jobA + "1 * * * * ./ok"
			first, second := f.start(hourly), f.start(hourly)
			time.Sleep(5 * time.Minute)
			c.leave(f, first, second)
			time.Sleep(2 * time.Hour)
			if _, r := f.job(); r.Removed != c.removed || r.Overdue == c.removed {
				f.Errorf("%s: Removed is %v, and Overdue is %v", name, r.Removed, r.Overdue)
			}
		})
	}
}

func TestWithdrawnDeploymentLeavesNothingOverdue(t *testing.T) {
	inStep(t, func(f *fleet) {
		f.start("# a comment\n" + jobA + "@yearly ./ok")
		f.start(jobA + "30 12 * * * ./ok\n# holdfast: --name new\n30 12 * * * ./ok").stop()
		time.Sleep(time.Hour)
		c, _ := f.newReplica().Client()
		records, err := admin.Of(c).Records(f.Context())
		f.must(err)
		if len(records) != 2 {
			f.Fatalf("the records are %+v", records)
		}
		if a := records[0]; a.Overdue || a.Due.Year() != 2028 || a.State.Line != 4 || len(a.Replicas()) != 1 {
			f.Errorf("the old job is %+v with %+v", a, a.State)
		}
		if added := records[1]; added.Overdue || !added.Removed {
			f.Errorf("the new job is %+v", added)
		}
	})
}

func TestTwoSchedulesDoNotOverwriteEachOther(t *testing.T) {
	inStep(t, func(f *fleet) {
		first, second := f.start(jobA+"@yearly ./ok"), f.start(jobA+"@monthly ./ok")
		time.Sleep(time.Minute)
		first.net.Forget()
		second.net.Forget()
		time.Sleep(time.Hour)
		for _, call := range append(first.net.Calls(drivertest.Put), second.net.Calls(drivertest.Put)...) {
			if strings.HasPrefix(call.Name, record.JobPrefix) {
				f.Fatalf("%s was written at %v", call.Name, call.At)
			}
		}
		if _, r := f.job(); r.Replicas()[0].Crontab == r.Replicas()[1].Crontab {
			f.Errorf("the replicas are %+v", r.Replicas())
		}
	})
}

func yearlyJobs(n int) (text string) {
	for i := range n {
		text += fmt.Sprintf("@yearly ./ok %ds\n", i)
	}
	return text
}

func TestJobsAreListedAgainAfterALoss(t *testing.T) {
	for name, lose := range map[string]func(*fleet, *replica){
		"all data": func(f *fleet, _ *replica) { f.server.Forget() },
		"a reset": func(f *fleet, r *replica) {
			c, _ := r.Client()
			f.must(c.Once("g/a", time.Hour, nil).Reset(f.Context()))
		},
		"all data, without the right to the group": func(f *fleet, r *replica) {
			r.net.Plan(func(call drivertest.Call) drivertest.Fault {
				return drivertest.Fault{LoseRequest: strings.HasPrefix(call.Name, record.GroupPrefix), Err: driver.ErrRefused}
			})
			f.server.Forget()
		},
	} {
		inStep(t, func(f *fleet) {
			r := f.start(yearlyJobs(50) + jobA + "@yearly ./ok")
			time.Sleep(time.Minute + time.Second)
			lose(f, r)
			time.Sleep(record.BeatInterval)
			c, _ := f.newReplica().Client()
			if records, _ := admin.Of(c).Records(f.Context()); len(records) != 51 {
				f.Errorf("after the loss of %s, %d jobs are listed", name, len(records))
			}
		})
	}
}

func TestIdleReplicasRequestsDoNotGrowWithItsJobs(t *testing.T) {
	requests := func(jobs int) (n int) {
		inStep(t, func(f *fleet) {
			r := f.start(yearlyJobs(jobs))
			time.Sleep(time.Minute + time.Second)
			r.net.Forget()
			time.Sleep(10 * time.Minute)
			n = len(r.net.Calls())
		})
		return n
	}
	const beats, polls = 60, 300 // Some stores need two requests for a poll.
	if few, many := requests(2), requests(1000); few == 0 || few > beats+polls || many != few {
		t.Errorf("in ten minutes, a replica made %d requests with 2 jobs and %d with 1,000", few, many)
	}
}

func TestJobRunsWithoutAccessToItsGroup(t *testing.T) {
	for fault, log := range map[error][]string{driver.ErrRefused: {"warning 00:00 jobs still run, but this replica is not listed"}, nil: {}} {
		inStep(t, func(f *fleet) {
			r := f.start(jobA + "* * * * * ./ok")
			r.net.Plan(func(call drivertest.Call) drivertest.Fault {
				return drivertest.Fault{LoseRequest: strings.HasPrefix(call.Name, record.GroupPrefix), Err: fault}
			})
			f.after(3*time.Minute, "12:01Z 12:02Z 12:03Z", log...)
		})
	}
}

func TestReplicaIsLostAfterTwoMinutesOfSilence(t *testing.T) {
	inStep(t, func(f *fleet) {
		states := func() (text string) {
			_, r := f.job()
			for _, replica := range r.Replicas() {
				text += fmt.Sprint(replica.Live, replica.Stopped, ";")
			}
			return text
		}
		first, second := f.start(daily), f.start(daily)
		f.kill(first)
		time.Sleep(record.MaxSilence + time.Second)
		second.stop()
		if got := states(); got != "false false;false true;" {
			f.Errorf("the replicas are live and stopped as follows: %s", got)
		}
		f.start(daily)
		time.Sleep(time.Hour)
		if got := states(); got != "true false;" {
			f.Errorf("an hour later: %s", got)
		}
	})
}

func TestSilentStoreDelaysAStopOnlyBriefly(t *testing.T) {
	inStep(t, func(f *fleet) {
		r := f.start(daily)
		r.net.Partition(nil)
		begin := time.Now()
		if r.stop(); time.Since(begin) > roster.LastBeatLimit {
			f.Errorf("the stop took %v", time.Since(begin))
		}
	})
}

func TestStoppingReplicaRestoresWhatWasJustLost(t *testing.T) {
	inStep(t, func(f *fleet) {
		r := f.start(daily)
		f.server.Forget()
		r.stop()
		time.Sleep(time.Minute)
		f.start(daily)
		f.after(time.Minute, "12:01Z")
	})
}

func TestDroppedJobThatIsNotRemovedIsNamed(t *testing.T) {
	inStep(t, func(f *fleet) {
		first, second := f.start(daily), f.start(daily)
		f.kill(first)
		f.reload(second, otherJob)
		f.after(time.Minute, "", leftTheCrontab)
		f.after(10*time.Minute, "", "warning 00:00 this job is not in the crontab")
	})
}

func TestReloadNamesEachJobThatLeaves(t *testing.T) {
	inStep(t, func(f *fleet) {
		r := f.start(daily + "# holdfast: --name chore --each\n" + otherJob + otherJob)
		f.reload(r, otherJob)
		f.after(time.Hour, "", leftTheCrontab)
		f.history.mu.Lock()
		defer f.history.mu.Unlock()
		for _, name := range []string{"g/a", "g/chore"} {
			if _, named := f.history.logged(name, time.Time{}, "warning"); !named {
				f.Errorf("the log does not name %s", name)
			}
		}
	})
}

func TestDeploymentThatOmitsAJobWithoutARunNamesIt(t *testing.T) {
	inStep(t, func(f *fleet) {
		f.start(daily + otherJob).stop()
		f.start(otherJob)
		f.after(time.Hour, "", "warning 00:00 this job is not in the crontab of any replica, so it counts as removed")
		f.start(otherJob)
		f.after(time.Hour, "")
	})
}

func TestJobIsJudgedByTheScheduleThatItsReplicasHave(t *testing.T) {
	const often, rarely = jobA + "* * * * * ./ok", jobA + "10,40 12 * * * ./ok"
	for name, c := range map[string]struct {
		lag     time.Duration // of the second replica
		mayList bool
		due     string
	}{
		"a short lag":                         {time.Minute, false, "Jun 2 12:10"},
		"a short lag, with the right to list": {time.Minute, true, "Jun 2 12:10"},
		"a lag beyond one tick":               {10 * time.Minute, false, "Jun 2 12:40"},
		"a lag beyond two":                    {time.Hour, true, "Jun 3 12:10"},
	} {
		inStep(t, func(f *fleet) {
			first, second := f.start(often), f.start(often)
			for _, r := range []*replica{first, second} {
				r.net.Plan(func(call drivertest.Call) drivertest.Fault {
					return drivertest.Fault{LoseRequest: call.Method == drivertest.Values && !c.mayList, Err: driver.ErrRefused}
				})
			}
			f.reload(first, rarely)
			time.Sleep(c.lag)
			f.reload(second, rarely)
			time.Sleep(7 * time.Minute)
			if _, r := f.job(); r.Overdue || r.Schedule != "CRON_TZ=UTC 10,40 12 * * *" || r.Due.Format("Jan 2 15:04") != c.due {
				f.Errorf("after %s, the record is %+v", name, r)
			}
			first.stop()
			second.stop()
			if _, r := f.job(); c.mayList && r.Overdue {
				f.Errorf("after %s and a stop, the record is %+v", name, r)
			}
		})
	}
}

func TestTickFromAClockThatWasAheadDoesNotMoveTheDueTick(t *testing.T) {
	const often, rarely = jobA + "* * * * * ./ok", jobA + "40 * * * * ./ok"
	inFleet(t, noon, func(f *fleet) {
		lagging := f.start(often)
		f.start(rarely)
		f.step(time.Hour)
		time.Sleep(2 * time.Minute)
		f.step(-time.Hour)
		_, before := f.job()
		if !before.LastRun.Tick.After(before.State.Due) {
			f.Fatalf("no tick has run ahead of %v: %+v", before.State.Due, before.LastRun)
		}

		lagging.stop()
		time.Sleep(time.Minute)
		if _, r := f.job(); !r.State.Due.Equal(before.State.Due) {
			f.Errorf("the due tick has moved from %v to %v", before.State.Due, r.State.Due)
		}
	})
}

func TestRarerScheduleOfOneReplicaHidesNoHungJob(t *testing.T) {
	inStep(t, func(f *fleet) {
		f.start(jobA + "* * * * * ./ok 1h")
		f.start(jobA + "@yearly ./ok")
		time.Sleep(10 * time.Minute)
		if _, r := f.job(); !r.Overdue {
			f.Errorf("the record is %+v", r)
		}
	})
}

func TestJobThatIsResumedInARolloutIsDueByItsNewSchedule(t *testing.T) {
	const rarely = jobA + "0 3 * * * ./ok"
	inStep(t, func(f *fleet) {
		old := f.start(jobA + "* * * * * ./ok")
		f.start(rarely)
		time.Sleep(time.Minute)
		job, _ := f.job()
		f.must(job.Pause(f.Context()))
		_, r := f.job()
		f.must(job.Resume(f.Context(), timeline.ResumeTick(r, time.UTC, f.Now())))
		old.stop()
		time.Sleep(time.Hour)
		if _, r := f.job(); r.Overdue || r.Due.Hour() != 3 {
			f.Errorf("the record is %+v", r)
		}
	})
}

func TestRemovedJobReturnsWithoutBeingOverdue(t *testing.T) {
	const hourly = jobA + "1 * * * * ./ok\n"
	for name, c := range map[string]struct {
		before, away time.Duration
		runs, missed string
	}{
		"beyond --catch-up":    {time.Minute, 150 * time.Minute, "", "13:01"},
		"within --catch-up":    {time.Minute, 122 * time.Minute, "14:01Z", "13:01"},
		"before its first run": {0, 150 * time.Minute, "", "12:01"},
	} {
		t.Run(name, func(t *testing.T) {
			inStep(t, func(f *fleet) {
				r := f.start(hourly + otherJob)
				time.Sleep(c.before)
				f.reload(r, otherJob)
				time.Sleep(c.away)
				f.forget()
				f.reload(r, hourly+otherJob)
				f.after(time.Minute, c.runs, "missed "+c.missed)
				f.start(hourly + otherJob)
				time.Sleep(10 * time.Minute)
				f.wantAlerts(c.missed + " missed")
				if _, got := f.job(); got.Overdue || got.Removed || got.Due.Format("15:04") != "15:01" {
					f.Errorf("the record is %+v", got)
				}
			})
		})
	}
}

func TestReturnedJobIsOverdueIfItCannotCatchUp(t *testing.T) {
	inStep(t, func(f *fleet) {
		r := f.start(daily + otherJob)
		f.reload(r, otherJob)
		time.Sleep(2 * time.Minute)
		r.broken.Store(true)
		f.reload(r, daily+otherJob)
		time.Sleep(10 * time.Minute)
		if _, got := f.job(); !got.Overdue {
			f.Errorf("the record is %+v", got)
		}
	})
}

func TestStoppingReplicaDoesNotRestoreItsOldSchedule(t *testing.T) {
	inStep(t, func(f *fleet) {
		old := f.start(jobA + "* * * * * ./ok")
		// A replica that could not register all its jobs still makes requests while it stops.
		old.net.Plan(func(call drivertest.Call) drivertest.Fault {
			return drivertest.Fault{LoseRequest: call.Name == record.JobPrefix+"g/refused", Err: driver.ErrRefused}
		})
		f.reload(old, "# holdfast: --name refused\n"+otherJob+jobA+"* * * * * ./ok")
		time.Sleep(time.Second)
		f.start(daily)
		old.stop()
		if _, r := f.job(); r.Schedule != "CRON_TZ=UTC 1 12 * * *" {
			f.Errorf("the job has the schedule %q", r.Schedule)
		}
	})
}
