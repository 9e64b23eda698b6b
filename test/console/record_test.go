package console_test

import (
	"context"
	"html"
	"net/url"
	"regexp"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/console"
	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/driver/drivertest"
	"github.com/holdfast-go/holdfast/internal/admin"
)

// form returns the hidden fields of a page.
func (r reply) form() url.Values {
	form := make(url.Values)
	for _, m := range regexp.MustCompile(`type="hidden" name="(\w+)" value="([^"]*)"`).FindAllStringSubmatch(r.Body.String(), -1) {
		form.Set(m[1], html.UnescapeString(m[2]))
	}
	return form
}

func (e *env) closeLatch(name string, count int) *holdfast.Latch {
	latch := e.client("").Latch(name, nil)
	_, err := latch.Set(e.Context(), count)
	e.check(err)
	return latch
}

func TestOpenActsOnlyOnTheLatchShown(t *testing.T) {
	inBubble(t, func(e *env) {
		latch := e.closeLatch("shards", 3)
		opened := make(chan error, 1)
		go func() { opened <- latch.Wait(e.Context()) }()
		e.start(console.Options{AllowRevoke: true})
		link := e.get("/lock?name=shards").link("open?")
		stale := e.get(link).shows("Open this latch?", "Count 3").form()
		_, err := latch.CountDown(e.Context())
		e.check(err)
		e.post("/open", stale).status(409).shows("The latch has changed")
		e.logged("open failed", "count=3")
		if e.pass(time.Second); len(opened) > 0 {
			e.Fatal("the latch opened without a confirmation")
		}

		form := e.get(link).form()
		e.follow(e.post("/open", form)).shows("The latch was opened").omits("open?")
		e.logged("latch opened", "lock=shards", "count=2")
		e.check(<-opened)
		form.Del("confirmation") // Otherwise it is a double click.
		e.post("/open", form).status(409).shows("There is no latch to open")
	})
}

func TestResetActsOnlyOnTheRunShown(t *testing.T) {
	inBubble(t, func(e *env) {
		runs, job := 0, e.client("").Once("report", time.Hour, nil)
		start := func(want int) {
			e.Helper()
			_, err := job.Do(e.Context(), func(context.Context, *holdfast.Lease) error { runs++; return nil })
			if err != nil || runs != want {
				e.Fatalf("the job has run %d times, want %d; error: %v", runs, want, err)
			}
		}
		start(1)
		e.start(console.Options{AllowRevoke: true})
		form := e.get(e.get("/lock?name=report").link("reset?")).shows("may run again in this period").form()
		start(1)
		e.follow(e.post("/reset", form)).shows("The job report was forgotten")
		e.logged("job reset", "lock=report")
		start(2)
		form.Del("confirmation") // Otherwise it is a double click.
		e.post("/reset", form).status(409).shows("The job has changed")
		e.post("/open", form).status(409)
		start(2)
	})
}

func TestChangesOfRecordsHaveTheSameRefusals(t *testing.T) {
	inBubble(t, func(e *env) {
		e.holdEveryKind()
		e.check(admin.Of(e.client("")).Job("report").Pause(e.Context()))
		for path, name := range map[string]string{"/open": "migrations", "/reset": "report", "/pause": "report", "/resume": "report"} {
			e.start(console.Options{AllowRevoke: true})
			form := e.get(path + "?name=" + name).form()
			e.do(request("POST", path, form)).status(401)
			e.do(with(authorized(request("POST", path, form)), "Origin", "http://other.test")).status(403)
			e.post(path, nil).status(400)
			e.network.Partition(driver.ErrUnavailable)
			e.post(path, form).status(503).shows("Nothing was changed")
			e.network.Heal()

			e.start(console.Options{})
			e.post(path, form).status(403).shows("--allow-revoke")
			e.pass(refresh)
			e.get("/lock?name="+name).omits(path[1:]+"?", "Nobody")
		}
	})
}

func TestLostReplyToOpenIsNoSuccess(t *testing.T) {
	inBubble(t, func(e *env) {
		e.closeLatch("shards", 3)
		e.start(console.Options{AllowRevoke: true})
		e.network.Plan(func(c drivertest.Call) drivertest.Fault {
			return drivertest.Fault{LoseReply: c.Method == drivertest.Put}
		})
		e.post("/open", e.get("/open?name=shards").form()).status(503).shows("may or may not")
	})
}

func TestDeadlockIsBrokenFromItsPage(t *testing.T) {
	inBubble(t, func(e *env) {
		e.deadlock()
		e.start(console.Options{})
		e.get(e.get("/deadlocks").omits("revoke?").link("client?")).shows("This client is part of a deadlock")
		e.start(console.Options{AllowRevoke: true})
		e.post("/revoke", e.get(e.get("/deadlocks").link("revoke?")).form()).status(303)
		e.pass(refresh)
		e.get("/deadlocks").shows("No deadlocks")
	})
}
