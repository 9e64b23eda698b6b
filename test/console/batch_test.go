package console_test

import (
	"net/url"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast/console"
	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/driver/drivertest"
)

func TestBatchChangesExactlyTheConfirmedJobs(t *testing.T) {
	inBubble(t, func(e *env) {
		replica := e.replica("shop", "web-1", "a", "php-5c7923e0d5", "<img>")
		e.register("other")
		e.start(console.Options{AllowRevoke: true})
		e.get("/jobs").omits("forget-jobs", "resume-jobs")
		link := e.get("/jobs?q=shop/*").shows("Pause 3 jobs…").link("pause-jobs?")
		form := e.get(link).shows("Pause 3 jobs? shop/a new shop/php-5c7923e0d5 new shop/<img> new").omits("<img").form()
		replica.Load("a", "php-5c7923e0d5", "<img>", "late")
		e.follow(e.post("/pause-jobs", form)).shows("The confirmed jobs were paused", "Pause 1 job…", "Resume 3 jobs…")
		e.get("/api/v1/jobs?state=paused").listsJobs("shop/a shop/php-5c7923e0d5 shop/<img>")
		if log := e.log.String(); strings.Count(log, "job paused") != 3 || !strings.Contains(log, "lock=shop/a") {
			e.Errorf("log = %q, want a line for each job", log)
		}

		e.follow(e.post("/resume-jobs", e.get("/resume-jobs?state=paused").form())).shows("were resumed", "No job matches")
		e.get("/resume-jobs").status(409).shows("There is no such job to resume")

		e.pass(time.Second)
		replica.Load("late")
		form = e.get("/forget-jobs?state=removed").shows("Forget 3 jobs?").omits("still be in use").form()
		replica.Load("late", "a")
		e.post("/forget-jobs", form).status(409).shows("2 jobs were forgotten", "failed for 1 job. shop/a It has changed").omits("Continue")
		e.pass(refresh)
		e.get("/api/v1/jobs").listsJobs("other shop/late shop/a")
		e.get("/forget-jobs?q=shop/*").shows("2 jobs may still be in use")
	})
}

func TestBatchOnASlowStoreIsContinued(t *testing.T) {
	inBubble(t, func(e *env) {
		e.replica("g", "web-1", "a", "b", "c", "d")
		e.start(console.Options{AllowRevoke: true})
		form := e.get("/pause-jobs").form()
		e.network.Plan(func(drivertest.Call) drivertest.Fault { return drivertest.Fault{After: 900 * time.Millisecond} })
		form = e.post("/pause-jobs", form).status(409).shows("3 jobs were paused", "Still to be paused: 1 job.", "g/d", "Continue").form()
		e.network.Plan(nil)
		e.follow(e.post("/pause-jobs", form))
		e.get("/api/v1/jobs?state=paused").listsJobs("g/a g/b g/c g/d")

		form = e.get("/resume-jobs").form()
		e.network.Partition(driver.ErrUnavailable)
		e.post("/resume-jobs", form).status(409).shows("0 jobs were resumed", "may or may not have changed", "Still to be resumed: 3 jobs.")
		e.get("/resume-jobs").status(503)
	})
}

func TestBatchNeedsTheRightAndAList(t *testing.T) {
	inBubble(t, func(e *env) {
		e.register("job")
		e.start(console.Options{AllowRevoke: true})
		form := e.get("/pause-jobs").form()
		e.do(request("POST", "/pause-jobs", form)).status(401)
		e.do(with(authorized(request("POST", "/pause-jobs", form)), "Sec-Fetch-Site", "cross-site")).status(403)
		for _, list := range []string{"", "job", form.Get("jobs")[:len(form.Get("jobs"))-4]} {
			e.post("/pause-jobs", url.Values{"q": {"*"}, "jobs": {list}}).status(400).shows("no valid list of jobs")
		}
		e.start(console.Options{})
		e.get("/pause-jobs").status(403)
		e.post("/pause-jobs", form).status(403)
		e.get("/jobs").omits("pause-jobs")
		e.get("/api/v1/jobs?state=paused").listsJobs("")
	})
}
