package console_test

import (
	"net/url"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast/console"
	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/driver/drivertest"
	"github.com/holdfast-go/holdfast/internal/jobrequest"
	"github.com/holdfast-go/holdfast/internal/record"
	"github.com/holdfast-go/holdfast/internal/testutil/fakereplica"
)

const (
	reportPage = "/lock?name=shop/report"
	runReport  = "/run?name=shop/report"
)

// servingReplica returns a replica that has the job shop/report, and says that it takes requests.
func (e *env) servingReplica() *fakereplica.Replica {
	return e.replica("shop", "web-1"+record.ServesRequests, "report")
}

// latestRequest returns the latest request for shop/report, which has no ID if there is none.
func (e *env) latestRequest() jobrequest.Request {
	r, _ := jobrequest.Look(e.Context(), e.client(""), "shop/report", "")
	return r
}

// takeRequest claims that request, and returns the function that ends it.
func (e *env) takeRequest() func(jobrequest.Progress) {
	e.Helper()
	notice := record.Notice{Job: "shop/report", ID: e.latestRequest().ID}
	claim, err := jobrequest.NewClaim(e.client(""), notice, jobrequest.Replica{ID: "web-1", Host: "<img>", PID: 7})
	e.check(err)
	_, _, err = claim.Take(e.Context())
	e.check(err)
	return func(p jobrequest.Progress) { e.check(claim.Report(e.Context(), p)) }
}

func TestJobsPageFollowsARequestedRun(t *testing.T) {
	inBubble(t, func(e *env) {
		e.servingReplica()
		e.start(console.Options{AllowRun: true})
		form := e.get(e.get(reportPage).omits("Latest requested run").link("run?")).shows("Run this job now?").form()
		e.follow(e.post("/run", form)).shows("State waiting for a replica Requested by console, from 192.0.2.1")
		e.logged("run requested", "lock=shop/report", "joined=false", "request="+e.latestRequest().ID)

		end := e.takeRequest()
		e.pass(refresh)
		e.follow(e.post(runReport, nil)).shows("State running", "Replica <img> pid 7", "Duration 2s so far").omits("<img")
		e.logged("joined=true")
		end(jobrequest.Progress{State: jobrequest.Failed, Code: 3, Took: 2 * time.Second, Details: "exit code 3"})
		e.pass(refresh)
		e.get(reportPage).shows("State failed Requested by", "Duration 2s Details exit code 3")

		e.follow(e.post(runReport, nil))
		e.pass(jobrequest.TakeLimit + refresh)
		e.get(reportPage).shows("State not started").omits("exit code 3")
	})
}

func TestDoubleClickRunsEvenABriefJobOnce(t *testing.T) {
	inBubble(t, func(e *env) {
		e.servingReplica()
		e.start(console.Options{AllowRun: true})
		form := e.get(runReport).form()
		e.post("/run", form).status(303)
		e.takeRequest()(jobrequest.Progress{State: jobrequest.Succeeded})
		e.post("/run", form).status(303)
		if r := e.latestRequest(); r.State != jobrequest.Succeeded {
			e.Errorf("the second click has made the request %+v", r)
		}
	})
}

func TestRunningAndRevokingAreSeparateRights(t *testing.T) {
	inBubble(t, func(e *env) {
		e.servingReplica()
		lease := e.hold("payroll", "")
		e.start(console.Options{AllowRevoke: true})
		e.get(reportPage).shows("start the console with --allow-run").omits("run?")
		e.get(runReport).status(403)
		e.post(runReport, nil).status(403).shows("--allow-run")
		e.logged("run failed", "lock=shop/report")

		e.start(console.Options{AllowRun: true})
		e.get(reportPage).omits("pause?", "reset?")
		for path := range strings.FieldsSeq("revoke open reset pause resume pause-jobs resume-jobs forget-jobs") {
			e.post("/"+path, revokeForm(lease)).status(403).shows("--allow-revoke")
		}
		e.do(request("POST", runReport, nil)).status(401)
		e.do(with(authorized(request("POST", runReport, nil)), "Origin", "http://other.test")).status(403)
		e.get(runReport).status(200)
		if r := e.latestRequest(); r.ID != "" {
			e.Errorf("there is the request %+v", r)
		}
	})
}

func TestJobThatNoReplicaCanRunIsRefusedAtOnce(t *testing.T) {
	inBubble(t, func(e *env) {
		e.servingReplica().Stop()
		e.register("other")
		e.start(console.Options{AllowRun: true})
		e.get(runReport).status(409).shows("Its group has no live replica", "Back to the job")
		e.post(runReport, nil).status(409).shows("Its group has no live replica")
		e.get("/lock?name=other").omits("run?")
		e.post("/run?name=other", nil).status(409).shows("not a job of holdfast cron")
		for _, name := range []string{"", "a\nb", strings.Repeat("x", 2000)} {
			e.post("/run", url.Values{"name": {name}}).status(400)
		}
	})
}

func TestRequestToRunOnAFaultyNetwork(t *testing.T) {
	inBubble(t, func(e *env) {
		e.servingReplica()
		e.start(console.Options{AllowRun: true})
		e.network.Partition(driver.ErrUnavailable)
		e.post(runReport, nil).status(503).shows("The job was not run")
		e.network.Heal()

		// The request is stored, but neither the notice nor the withdrawal is confirmed.
		puts := 0
		e.network.Plan(func(c drivertest.Call) drivertest.Fault {
			if c.Method == drivertest.Put {
				puts++
			}
			return drivertest.Fault{LoseRequest: puts > 1}
		})
		e.post(runReport, nil).status(503).shows("The job may or may not run")
		e.network.Plan(nil)
		e.pass(jobrequest.TakeLimit)
		e.get(reportPage).shows("State not started")
	})
}

func TestRequestThatNobodyTookSaysWhenAndWhyUntilAReplicaIsBack(t *testing.T) {
	inBubble(t, func(e *env) {
		replica := e.servingReplica()
		e.start(console.Options{AllowRun: true})
		e.post(runReport, nil).status(303)
		e.pass(90 * time.Second)
		e.get(reportPage).shows("State not started", "Requested 1m30s ago 00:00:00 UTC", "may have just died", "--max-jobs", "1 live")
		replica.Beat()
		e.pass(refresh)
		e.get(reportPage).omits("not started")
	})
}
