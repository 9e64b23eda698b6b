package console_test

import (
	"fmt"
	"os"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast/console"
	"github.com/holdfast-go/holdfast/driver/drivertest"
)

// rows checks the names in the tables of a page.
func (r reply) rows(want string) reply {
	r.t.Helper()
	var names []string
	for _, m := range regexp.MustCompile(`<td class="lead"><a class="name"[^>]*><bdi>([^<]*)`).FindAllStringSubmatch(r.Body.String(), -1) {
		names = append(names, m[1])
	}
	if got := strings.Join(names, " "); got != want {
		r.t.Errorf("%s has the rows %q, want %q", r.what, got, want)
	}
	return r
}

func TestProblemsComeFirst(t *testing.T) {
	inBubble(t, func(e *env) {
		c := e.client("")
		e.endRun(e.startRun(c, "failing", tickOf("@yearly")), errDiskFull)
		e.endRun(e.startRun(c, "stopped", tickOf("* * * * *")), nil)
		e.keep(c.Election("boss", nil).Campaign(e.Context(), ""))
		e.queue("boss", "stand-by")
		for _, name := range []string{"wait-2", "wait-1"} {
			e.hold(name, "")
			e.queue(name, "")
			e.pass(time.Minute)
		}
		e.hold("brief", "")
		e.queue("brief", "")
		e.deadlock()
		e.start(console.Options{})

		const problems = "left right stopped failing wait-2 wait-1"
		page := e.get("/").rows(problems+" boss brief").shows("Problems 6", "wait-2 blocks callers: 2m20s")
		e.get(page.link("./?state=problem")).rows(problems)
		e.get("/api/v1/locks?limit=2").lists("boss brief")
		for state, want := range map[string]string{"deadlock": "left right", "overdue": "stopped", "failed": "failing", "long-wait": "wait-2 wait-1"} {
			e.get("/?state=" + state).rows(want)
			e.get("/?q=" + state).rows(want)
		}
	})
}

func TestFiltersAndSearchTerms(t *testing.T) {
	inBubble(t, func(e *env) {
		e.holdEveryKind()
		e.start(console.Options{})
		for query, want := range map[string]string{
			"kind=semaphore": "encoders", "kind=permit": "encoders", "kind=mutex": "digest payroll", "kind=leader": "scheduler",
			"kind=job": "report", "kind=latch": "migrations", "state=resting": "digest", "state=waiters": "payroll",
			"kind=mutex&state=held": "payroll", "kind=read&q=payroll": "", "q=Semaphore": "encoders", "q=app-2:80": "scheduler",
			"q=p*": "payroll prices", "q=P*": "", "q=p%3Fices": "prices", "q=*%FF": "", "q=second-in-line": "payroll",
			fmt.Sprint("kind=job&q=", os.Getpid()): "report", fmt.Sprint("kind=read&q=pid+", os.Getpid()): "prices",
			fmt.Sprint("q=pid+", os.Getpid()+1): "",
		} {
			e.get("/?sort=name&" + query).status(200).rows(want)
		}
		e.get("/api/v1/locks?kind=mutex&state=held").lists("payroll")
		e.get("/jobs?q=r*t").shows("1 job")
		e.get("/?kind=write").shows("No lock matches these filters")
		e.get(e.get("/?kind=mutex").link("./?kind=mutex&amp;sort=name")).rows("digest payroll")
		e.get("/?kind=spinlock").status(400).shows("use one of mutex, read")
		e.get("/?state=asleep").status(400).shows("use one of problem, deadlock")
	})
}

func TestOldestQueuesAreReadAndTheRestIsReported(t *testing.T) {
	inBubble(t, func(e *env) {
		e.hold("stuck", "")
		e.queue("stuck", "")
		e.pass(time.Minute)
		e.holdOrders(e.client(""), 252)
		for i := range 252 {
			e.queue(orderName(i), "late")
		}
		e.start(console.Options{})
		e.get("/?state=problem").rows("stuck").shows("The queues of 3 locks were not read", "Problems at least 1", "Waiters 253")
		if n := len(e.network.Calls(drivertest.Tickets)); n != 250 {
			t.Errorf("%d queues were read, want 250", n)
		}
		e.get("/lock?name=order-99").shows("1 late")
	})
}

func TestWaitForAJobIsLongAfterAnHour(t *testing.T) {
	inBubble(t, func(e *env) {
		run := e.startRun(e.client(""), "report", tickOf("@yearly"))
		e.queue("report", "")
		e.pass(59 * time.Minute)
		e.start(console.Options{})
		e.get("/?state=long-wait").rows("")
		e.pass(time.Minute)
		e.get("/?state=long-wait").rows("report")
		e.endRun(run, nil)
	})
}
