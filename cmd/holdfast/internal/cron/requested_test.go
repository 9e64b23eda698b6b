package cron

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/output"
	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/driver/drivertest"
	"github.com/holdfast-go/holdfast/internal/admin"
	"github.com/holdfast-go/holdfast/internal/jobrequest"
	"github.com/holdfast-go/holdfast/internal/record"
	"github.com/holdfast-go/holdfast/internal/testutil"
)

// rareJob has no tick during a test. The command follows it.
const rareJob = jobA + "@yearly "

// A requester asks for runs of the job "g/a".
type requester struct {
	*fleet
	client *holdfast.Client
	net    *drivertest.Faulty
}

func (f *fleet) newRequester() requester {
	r := f.newReplica()
	c, _ := r.Client()
	return requester{f, c, r.net}
}

func (q requester) ask() jobrequest.Request {
	q.Helper()
	r, _, err := jobrequest.Ask(q.Context(), q.client, "g/a", "ann")
	q.must(err)
	return r
}

func (q requester) wait(r jobrequest.Request) jobrequest.Request {
	q.Helper()
	r, err := jobrequest.Wait(q.Context(), q.client, r, func(jobrequest.Request) {})
	q.must(err)
	return r
}

func (q requester) wantEnd(r jobrequest.Request, want jobrequest.State) jobrequest.Request {
	q.Helper()
	if r = q.wait(r); r.State != want {
		q.Errorf("the request has ended as %+v, want %s", r, want)
	}
	return r
}

// wantRunCount waits long enough for any late start, and checks the number of all runs so far.
func (f *fleet) wantRunCount(want int) {
	f.Helper()
	time.Sleep(2 * time.Minute)
	if got := f.countRuns(); got != want {
		f.Errorf("the job has run %d times, want %d", got, want)
	}
}

func (f *fleet) countRuns() int {
	f.mu.Lock()
	defer f.mu.Unlock()
	return len(f.runs)
}

// failWrites gives the first writes of the replica to records with that prefix these faults.
func failWrites(net *drivertest.Faulty, prefix string, faults ...drivertest.Fault) {
	var mu sync.Mutex
	net.Plan(func(call drivertest.Call) (fault drivertest.Fault) {
		mu.Lock()
		defer mu.Unlock()
		if call.Method == drivertest.Put && strings.HasPrefix(call.Name, prefix) && len(faults) > 0 {
			fault, faults = faults[0], faults[1:]
		}
		return fault
	})
}

var lostReply = drivertest.Fault{LoseReply: true, Err: driver.ErrUnknown}

func TestOneOfThreeReplicasServesEachRequestWithinSeconds(t *testing.T) {
	inStep(t, func(f *fleet) {
		for range 3 {
			f.start(rareJob + "./ok 1s")
		}
		q := f.newRequester()
		for i := range 50 {
			begin := time.Now()
			if q.wantEnd(q.ask(), jobrequest.Succeeded); time.Since(begin) > 4*time.Second {
				f.Errorf("request %d took %v", i, time.Since(begin))
			}
		}
		f.wantRunCount(50)
	})
}

func TestRequestedFailureHasItsOutputAndIsOnRecordFirst(t *testing.T) {
	inStep(t, func(f *fleet) {
		r := f.start(rareJob + "./fail 1s")
		failWrites(r.net, record.JobPrefix, drivertest.Fault{}, drivertest.Fault{Before: time.Second})
		q := f.newRequester()
		if end := q.wantEnd(q.ask(), jobrequest.Failed); end.Output != "its output" || end.Took != time.Second {
			f.Errorf("the request has ended as %+v", end)
		}
		f.wantFailed(true)
		f.after(time.Minute, "00:00Z", `requested 00:00 "ann" has asked for a manual run`)
		f.wantAlerts()
	})
}

func TestRequestJoinsOneThatIsPendingOrRunning(t *testing.T) {
	for _, flags := range []string{"", "--overlap"} {
		inStep(t, func(f *fleet) {
			r := f.start("# holdfast: --name a " + flags + "\n@yearly ./ok 5m")
			q := f.newRequester()
			first := q.ask()
			for _, step := range []func(){func() {}, func() { time.Sleep(time.Minute) }, r.cancel} {
				step()
				synctest.Wait()
				if r, joined, err := jobrequest.Ask(f.Context(), q.client, "g/a", "bob"); !joined || r.ID != first.ID {
					f.Errorf("the second request is %+v, %v", r, err)
				}
			}
			q.wantEnd(first, jobrequest.Succeeded)
			f.wantRunCount(1)
		})
	}
}

func TestSlowRequesterFindsItsOutcomeAfterLaterRequests(t *testing.T) {
	inStep(t, func(f *fleet) {
		r := f.start(rareJob + "./fail")
		q := f.newRequester()
		first := q.ask()
		time.Sleep(5 * time.Second)
		f.reload(r, rareJob+"./ok")
		q.wantEnd(q.ask(), jobrequest.Succeeded)
		q.wantEnd(first, jobrequest.Failed)
		time.Sleep(record.IdleTTL)
		if _, err := jobrequest.Look(f.Context(), q.client, "g/a", ""); !errors.Is(err, jobrequest.ErrGone) {
			f.Errorf("after an hour, the look has the error %v", err)
		}
	})
}

func TestRequestFailsWhileAScheduledRunHoldsTheLock(t *testing.T) {
	inStep(t, func(f *fleet) {
		f.start(jobA + "1 12 * * * ./ok 1m")
		time.Sleep(70 * time.Second)
		q := f.newRequester()
		q.wantEnd(q.ask(), jobrequest.Unstarted)
		f.wantRunCount(1)
	})
}

func TestPausedJobRunsOnRequest(t *testing.T) {
	inStep(t, func(f *fleet) {
		f.start(rareJob + "./ok")
		q := f.newRequester()
		f.must(admin.Of(q.client).Job("g/a").Pause(f.Context()))
		q.wantEnd(q.ask(), jobrequest.Succeeded)
	})
}

func TestRequestedRunEndsAnOverdueTick(t *testing.T) {
	inStep(t, func(f *fleet) {
		f.start(hourlyJob).broken.Store(true)
		time.Sleep(30 * time.Minute)
		q := f.newRequester()
		q.wantEnd(q.ask(), jobrequest.Succeeded)
		if _, r := f.job(); r.Overdue || r.LastRun.Details != record.ManualText {
			f.Errorf("the record is %+v", r)
		}
	})
}

func TestRequestFailsAtOnceWithoutAReplicaThatCanServeIt(t *testing.T) {
	for want, prepare := range map[string]func(*fleet, *replica){
		"its group has no live replica": func(_ *fleet, r *replica) { r.stop() },
		"no live replica has it":        func(f *fleet, r *replica) { f.reload(r, "# holdfast: --name a --each\n@yearly ./ok") },
	} {
		inStep(t, func(f *fleet) {
			prepare(f, f.start(rareJob+"./ok"))
			_, _, err := jobrequest.Ask(f.Context(), f.newRequester().client, "g/a", "ann")
			if !errors.Is(err, jobrequest.ErrNoReplica) || !strings.Contains(err.Error(), want) {
				f.Errorf("got %v, want %q", err, want)
			}
		})
	}
}

func TestOnlyAReplicaWithTheJobAndWithRoomTakesARequest(t *testing.T) {
	inStep(t, func(f *fleet) {
		f.maxJobs = 1
		f.start("# holdfast: --name b\n@yearly ./ok")
		f.start(rareJob + "./ok\n# holdfast: --name c\n1 12 * * * ./ok 1m")
		time.Sleep(70 * time.Second)
		q := f.newRequester()
		q.wantEnd(q.ask(), jobrequest.Untaken)
		time.Sleep(25 * time.Second)
		q.wantEnd(q.ask(), jobrequest.Succeeded) // The other job ends meanwhile.
		f.wantRunCount(2)
	})
}

func TestRequestThatNobodyTakesInTimeNeverStarts(t *testing.T) {
	for _, requesterLives := range []bool{true, false} {
		inStep(t, func(f *fleet) {
			r := f.start(rareJob + "./ok")
			r.net.Partition(driver.ErrUnavailable)
			q, begin := f.newRequester(), time.Now()
			request := q.ask()
			if requesterLives {
				q.wantEnd(request, jobrequest.Untaken)
			} else {
				time.Sleep(jobrequest.TakeLimit)
			}
			if took := time.Since(begin); took < jobrequest.TakeLimit || took > jobrequest.TakeLimit+time.Second {
				f.Errorf("the request has failed after %v", took)
			}
			r.net.Heal()
			f.wantRunCount(0)
			q.wantEnd(request, jobrequest.Untaken)
		})
	}
}

func TestClaimThatIsConfirmedTooLateStartsNothing(t *testing.T) {
	inStep(t, func(f *fleet) {
		r := f.start(rareJob + "./ok")
		q := f.newRequester()
		r.net.Partition(driver.ErrUnavailable)
		request := q.ask()
		time.Sleep(13 * time.Second)
		failWrites(r.net, record.RequestPrefix, drivertest.Fault{After: 1500 * time.Millisecond})
		r.net.Heal()
		q.wantEnd(request, jobrequest.Untaken)
		f.wantRunCount(0)
	})
}

func TestReplicaThatStopsOrStandsStillAfterItsClaimStartsNothing(t *testing.T) {
	for want, hinder := range map[string]func(*replica){
		"the replica is stopping":  func(r *replica) { r.cancel() },
		"the replica was too slow": func(*replica) { time.Sleep(25 * time.Second) },
	} {
		inStep(t, func(f *fleet) {
			r := f.newReplica()
			log := r.Log
			r.Log = func(e output.Event) {
				if log(e); e.Event == "requested" {
					hinder(r)
				}
			}
			f.run(r, f.parse(rareJob+"./ok"))
			q := f.newRequester()
			if end := q.wantEnd(q.ask(), jobrequest.Unstarted); !strings.HasPrefix(end.Details, want) {
				f.Errorf("the details are %q, want %q", end.Details, want)
			}
			f.wantRunCount(0)
		})
	}
}

func TestKilledReplicaLeavesOneInterruptedRun(t *testing.T) {
	for _, startTime := range []time.Duration{0, 10 * time.Second} { // It is killed after the start, or before it.
		for _, requesterLives := range []bool{true, false} {
			inStep(t, func(f *fleet) {
				f.startTime = startTime
				killed, q := f.start(rareJob+"./ok 1m"), f.newRequester()
				request := q.ask()
				time.Sleep(5 * time.Second)
				if f.kill(killed); requesterLives {
					q.wantEnd(request, jobrequest.Lost)
				}
				f.start(rareJob + "./ok")
				time.Sleep(time.Minute)
				runs := f.wantFailed(true).State.Runs
				if len(runs) != 1 || !runs[0].Manual || runs[0].Outcome != holdfast.RunInterrupted {
					f.Errorf("the runs are %+v", runs)
				}
				q.wantEnd(q.ask(), jobrequest.Succeeded)
			})
		}
	}
}

func TestNewRequestDoesNotJoinThatOfADeadReplica(t *testing.T) {
	inStep(t, func(f *fleet) {
		killed := f.start(rareJob + "./ok 1m")
		first := f.newRequester().ask()
		time.Sleep(5 * time.Second)
		f.kill(killed)
		time.Sleep(time.Minute)
		f.start(rareJob + "./ok")
		q := f.newRequester()
		q.wantEnd(q.ask(), jobrequest.Succeeded)
		q.wantEnd(first, jobrequest.Lost)
	})
}

func TestRequestedRunOutlastsAnOutage(t *testing.T) {
	inStep(t, func(f *fleet) {
		r, q := f.start("# holdfast: --name a --overlap\n@yearly ./ok 2m"), f.newRequester()
		request := q.ask()
		time.AfterFunc(10*time.Second, func() {
			r.net.Partition(driver.ErrUnavailable)
			q.net.Partition(driver.ErrUnavailable)
			time.Sleep(time.Minute)
			q.net.Heal()
			time.Sleep(3 * time.Second)
			r.net.Heal()
		})
		q.wantEnd(request, jobrequest.Succeeded)
	})
}

func TestLostRepliesNeitherLoseNorRepeatARequestedRun(t *testing.T) {
	for _, prefix := range []string{record.RequestPrefix, record.InboxPrefix} {
		inStep(t, func(f *fleet) {
			q := f.newRequester()
			failWrites(q.net, prefix, lostReply)
			for range 2 {
				failWrites(f.start(rareJob+"./ok").net, record.RequestPrefix, lostReply, lostReply)
			}
			request, joined, err := jobrequest.Ask(f.Context(), q.client, "g/a", "ann")
			if joined || err != nil {
				f.Fatal(joined, err)
			}
			q.wantEnd(request, jobrequest.Succeeded)
			f.wantRunCount(1)
		})
	}
}

func TestRequestWhoseNoticeFailsDoesNotStart(t *testing.T) {
	inStep(t, func(f *fleet) {
		f.start(rareJob + "./ok")
		q := f.newRequester()
		late := drivertest.Fault{LoseRequest: true, Err: driver.ErrUnknown, Again: []time.Duration{8 * time.Second}}
		failWrites(q.net, record.InboxPrefix, slices.Repeat([]drivertest.Fault{late}, 100)...)
		if _, _, err := jobrequest.Ask(f.Context(), q.client, "g/a", "ann"); !errors.Is(err, holdfast.ErrUnavailable) {
			f.Errorf("got %v", err)
		}
		f.wantRunCount(0)
	})
}

func TestJobsRunWithoutAccessToTheInbox(t *testing.T) {
	inStep(t, func(f *fleet) {
		r := f.start(jobA + "* * * * * ./ok")
		r.net.Plan(func(call drivertest.Call) drivertest.Fault {
			return drivertest.Fault{LoseRequest: strings.HasPrefix(call.Name, record.InboxPrefix), Err: driver.ErrRefused}
		})
		f.after(150*time.Second, "12:01Z 12:02Z", "warning 00:00 jobs still run, but holdfast jobs --run cannot reach this replica")
	})
}

func TestRequestsKeepTheirPromisesUnderRandomFaults(t *testing.T) {
	for seed := range testutil.Rounds(t, 1, 100) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) { inStep(t, func(f *fleet) { requestUnderFaults(f, uint64(seed)) }) })
	}
}

func requestUnderFaults(f *fleet, seed uint64) {
	var mu sync.Mutex
	random := rand.New(rand.NewPCG(seed, 0))
	plan := func(call drivertest.Call) (fault drivertest.Fault) {
		mu.Lock()
		defer mu.Unlock()
		concerned := strings.HasPrefix(call.Name, record.RequestPrefix) || strings.HasPrefix(call.Name, record.InboxPrefix)
		if !concerned || random.IntN(3) > 0 {
			return fault
		}
		delay := time.Millisecond + time.Duration(random.Int64N(int64(20*time.Second)))
		late := drivertest.Fault{LoseRequest: true, Err: driver.ErrUnknown, Again: []time.Duration{delay}}
		return []drivertest.Fault{lostReply, late, {Before: delay}, {After: delay}}[random.IntN(4)]
	}
	for range 3 {
		f.start("# holdfast: --name a --overlap\n@yearly ./ok 1s").net.Plan(plan) // No lock hides a second run.
	}
	q := f.newRequester()
	q.net.Plan(plan)
	for range 20 {
		f.forget()
		r, _, err := jobrequest.Ask(f.Context(), q.client, "g/a", "ann")
		if err == nil {
			r, err = jobrequest.Wait(context.Background(), q.client, r, func(jobrequest.Request) {})
			f.must(err)
		}
		reported := f.countRuns()
		time.Sleep(time.Minute)
		switch runs := f.countRuns(); {
		case errors.Is(err, jobrequest.ErrUnknown) && runs <= 1:
		case runs != reported:
			f.Errorf("the job has started after %+v, %v", r, err)
		case r.State == jobrequest.Lost && runs <= 1:
		case r.State == jobrequest.Succeeded && runs == 1:
		case r.State == jobrequest.Succeeded || runs > 0:
			f.Errorf("the job has run %d times for %+v, %v", runs, r, err)
		}
	}
}
