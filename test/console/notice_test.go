package console_test

import (
	"context"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/console"
	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/driver/drivertest"
)

// doubleClick confirms a page twice, and returns the second reply. As in a browser, the second
// click cancels the first request.
func (e *env) doubleClick(link string, gap time.Duration) reply {
	path, _, _ := strings.Cut(link, "?")
	form := e.get(link).status(200).form()
	ctx, cancel := context.WithTimeout(e.Context(), gap)
	defer cancel()
	go e.do(authorized(request("POST", path, form)).WithContext(ctx))
	e.pass(gap)
	return e.post(path, form)
}

func TestDoubleClickReportsItsOneChange(t *testing.T) {
	for _, gap := range []time.Duration{50 * time.Millisecond, 150 * time.Millisecond, 5 * time.Second} {
		inBubble(t, func(e *env) {
			e.register("job")
			e.closeLatch("latch", 1)
			lease := e.hold("payroll", "")
			context.AfterFunc(lease.Context(), func() { _ = lease.Unlock() })
			e.start(console.Options{AllowRevoke: true})
			revoke := e.get("/lock?name=payroll").link("revoke?")
			e.network.Plan(func(drivertest.Call) drivertest.Fault { return drivertest.Fault{After: 40 * time.Millisecond} })
			for _, step := range []struct{ link, notice, log string }{
				{revoke, "hold was revoked", "hold revoked"},
				{"/pause?name=job", "The job was paused", "job paused"},
				{"/resume?name=job", "The job was resumed", "job resumed"},
				{"/pause?name=job", "The job was paused", "job paused"}, // another visit of the same page
				{"/reset?name=job", "The job job was forgotten", "job reset"},
				{"/open?name=latch", "The latch was opened", "latch opened"},
			} {
				e.log.Reset()
				e.follow(e.doubleClick(step.link, gap)).shows(step.notice)
				if n := strings.Count(e.log.String(), step.log); n != 1 {
					e.Errorf("%q was logged %d times", step.log, n)
				}
			}
		})
	}
}

func TestNoticeGoesWhenTheStateChanges(t *testing.T) {
	inBubble(t, func(e *env) {
		job, first := e.register("job"), e.hold("payroll", "first")
		e.start(console.Options{AllowRevoke: true})
		next := func(r reply) string { return r.status(303).Header().Get("Location")[1:] }
		paused, revoked := next(e.post("/pause", e.get("/pause?name=job").form())), next(e.post("/revoke", revokeForm(first)))
		e.get(paused).shows("The job was paused")
		e.get(revoked).shows("The hold was revoked. Its holder is asked to stop")

		e.check(job.Resume(e.Context(), holdfast.Tick{}))
		_ = first.Unlock()
		e.hold("payroll", "second")
		e.pass(refresh)
		e.get(paused).omits("was paused")
		e.get(revoked).shows("An earlier hold was revoked. It has ended. It is not among the holds below", "second").omits("asked to stop")
	})
}

func TestPagesOfJobsSpeakOfJobs(t *testing.T) {
	inBubble(t, func(e *env) {
		e.register("job")
		e.start(console.Options{})
		e.get("/lock?name=job").shows("without --allow-revoke , so it cannot pause")
		e.get("/pause?name=job").status(403).shows("Back to the job")

		e.start(console.Options{AllowRevoke: true})
		e.get("/resume?name=job").status(409).shows("The job is not paused", "Back to the job")
		e.post("/resume?name=job", nil).status(409).shows("The job is not paused")
		e.follow(e.post("/reset", e.get("/reset?name=job").form())).shows("The job job was forgotten").omits("Nobody holds")
		e.get("/pause?name=job").status(409).shows("Show all jobs")
	})
}

func TestSearchForJobsMatchesOnlyNames(t *testing.T) {
	host, err := os.Hostname()
	if err != nil {
		t.Fatal(err)
	}
	inBubble(t, func(e *env) {
		for _, name := range []string{"#", host + "-#"} {
			e.endRun(e.startRun(e.client(""), name, tickOf("@hourly")), nil)
		}
		e.start(console.Options{AllowRevoke: true})
		e.get("/api/v1/jobs?q=" + host).listsJobs(host + "-#")
		e.get("/forget-jobs?q=" + host).shows("Forget 1 job?")
		e.get("/jobs?q=succeeded").shows("No job matches")
	})
}

func TestDoctorAgreesWithTheOtherPagesAroundAnOutage(t *testing.T) {
	inBubble(t, func(e *env) {
		e.start(console.Options{})
		e.get("/doctor").status(200).shows("fine probe")
		e.network.Partition(driver.ErrUnavailable)
		e.pass(10 * time.Second)
		e.get("/").shows("The store is unreachable")
		e.get("/doctor").shows("The store is unreachable").omits("a lock was acquired")
		e.network.Heal()
		e.get("/doctor").status(200).shows("fine probe", "The store is unreachable. These findings may be stale")
		e.pass(10 * time.Second)
		e.get("/doctor").status(200).omits("The store is unreachable")
	})
}

func TestNoticeOfTheListOfJobsGoesWhenTheStateChanges(t *testing.T) {
	inBubble(t, func(e *env) {
		job := e.register("a")
		e.register("b")
		e.start(console.Options{AllowRevoke: true})
		confirm := func(path, query string) string {
			return e.post(path, e.get(path+query).form()).status(303).Header().Get("Location")[1:]
		}
		paused := confirm("/pause-jobs", "")
		e.get(paused).shows("The confirmed jobs were paused")
		e.check(job.Resume(e.Context(), holdfast.Tick{}))
		e.pass(refresh)
		e.get(paused).omits("were paused")

		forgotten := confirm("/reset", "?name=a")
		e.get(forgotten).shows("The job a was forgotten")
		e.register("a")
		e.pass(refresh)
		e.get(forgotten).omits("was forgotten")
	})
}

func TestNoNoticeOfAChangeThatNobodyHasMade(t *testing.T) {
	inBubble(t, func(e *env) {
		lease := e.hold("x", "")
		e.start(console.Options{})
		e.get("/lock?name=x&done=freed&hold=1234").omits("was revoked")
		e.get("/lock?name=y&done=open").omits("was opened")
		e.get("/jobs?done=reset&name=y").omits("was forgotten")
		e.get("/jobs?done=paused").omits("were paused")

		e.start(console.Options{AllowRevoke: true})
		for _, done := range []string{"freed", "ended", "notified"} {
			e.get("/lock?name=x&done=" + done).omits("was revoked")
			e.get("/lock?name=x&hold=" + lease.Fingerprint() + "&done=" + done).omits("was revoked")
		}
	})
}

func TestDoctorUpdatesItselfAndNamesItsNextCheck(t *testing.T) {
	inBubble(t, func(e *env) {
		e.start(console.Options{})
		page := e.get("/doctor").shows("Checked at 00:00:00 UTC · next check by 00:00:30 UTC")
		if !strings.Contains(page.Body.String(), `data-refresh="2000"`) {
			e.Error("the page does not update itself")
		}
		e.pass(30 * time.Second)
		e.get("/doctor").shows("Checked at 00:00:30 UTC")
	})
}
