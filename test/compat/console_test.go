//go:build linux || darwin || freebsd

package compat

import (
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"regexp"
	"strings"
	"testing"

	"github.com/holdfast-go/holdfast/internal/testutil"
)

const consoleToken = "0123456789abcdef"

// A console is the URL of a running "holdfast serve", or of a daemon's probes and metrics.
type console string

func (c cli) serve(t *testing.T, flags string) console {
	p := cli{"env", c.url}.start(t, "HOLDFAST_CONSOLE_TOKEN="+consoleToken, append([]string{c.bin, "serve", "--listen", "127.0.0.1:0"}, strings.Fields(flags)...)...)
	link, found := regexp.MustCompile(`(?m)^(http://127\.0\.0\.1:\d+)/?\n`), []string(nil)
	testutil.Eventually(t, "the console prints its link", func() bool {
		found = link.FindStringSubmatch(readFile(t, p.output))
		return found != nil
	})
	return console(found[1])
}

// send sends a request such as "GET /metrics", checks the status and returns the body.
func (c console) send(t *testing.T, token, request string, status int) string {
	t.Helper()
	method, path, _ := strings.Cut(request, " ")
	r, err := http.NewRequestWithContext(t.Context(), method, string(c)+path, nil)
	must(t, err)
	if token != "" {
		r.Header.Set("Authorization", "Bearer "+token)
	}
	reply, err := (&http.Transport{DisableKeepAlives: true}).RoundTrip(r) // follows no redirect
	must(t, err)
	defer reply.Body.Close()
	body, err := io.ReadAll(reply.Body)
	must(t, err)
	if reply.StatusCode != status {
		t.Fatalf("%s: status %d, want %d\n%s", request, reply.StatusCode, status, body)
	}
	return string(body)
}

func (c console) getJSON(t *testing.T, path string, status int) (o object) {
	t.Helper()
	must(t, json.Unmarshal([]byte(c.send(t, consoleToken, "GET "+path, status)), &o))
	return o
}

// awaitRead waits for the first read of the store, for which a request waits only briefly.
func (c console) awaitRead(t *testing.T) {
	testutil.Eventually(t, "the console has read the store", func() bool {
		return strings.Contains(c.send(t, consoleToken, "GET /metrics", 200), "\nholdfast_store_up 1\n")
	})
}

func (c console) checkMetrics(t *testing.T, names string) {
	t.Helper()
	wantMetrics(t, c.send(t, consoleToken, "GET /metrics", 200), "holdfast_store_", names)
}

// checkDaemon checks the routes of cron and the agent that need no token.
func (c console) checkDaemon(t *testing.T, metrics string) {
	t.Helper()
	c.send(t, "", "GET /healthz", 200)
	c.send(t, "", "GET /readyz", 200)
	wantMetrics(t, c.send(t, "", "GET /metrics", 200), "", metrics)
}

func wantMetrics(t *testing.T, metrics, prefix, names string) {
	t.Helper()
	for name := range strings.FieldsSeq(names) {
		if !strings.Contains(metrics, "\n"+prefix+name+" ") {
			t.Errorf("no metric %s in:\n%s", prefix+name, metrics)
		}
	}
}

func testConsoleRoutes(t *testing.T, c cli) {
	holder := c.hold(t, "job")
	revoke := fmt.Sprintf("/revoke?name=job&fingerprint=%s&token=%d", c.show(t, "job")["fingerprint"], holder.token(t))
	web := c.serve(t, "--allow-revoke")
	web.awaitRead(t)
	for _, path := range []string{"/", "/lock?name=job", "/deadlocks", "/doctor", revoke, "/api/v1/locks", "/metrics"} {
		web.send(t, "", "GET "+path, 401)
		web.send(t, consoleToken, "GET "+path, 200)
	}
	web.send(t, "", "GET /healthz", 200)
	web.send(t, "", "GET /login", 200)
	web.send(t, "", "GET /login?token="+consoleToken, 303)
	web.send(t, "", "POST /login?token="+consoleToken, 303)
	web.send(t, consoleToken, "POST /logout", 303)
	web.send(t, consoleToken, "POST "+revoke+"&now=1", 303)
	holder.wait(t, 76)

	doctor := web.getJSON(t, "/api/v1/doctor", 200)
	checkFields(t, doctor, "read_at:time")
	checkFields(t, first(t, doctor["findings"]), "check:string severity:string found:string")
	checkFields(t, web.getJSON(t, "/api/v1/unknown", 404), "error:string")
}

func testConsoleJSON(t *testing.T, c cli) {
	web := c.withFixture(t).serve(t, "")
	web.awaitRead(t)
	list := web.getJSON(t, "/api/v1/locks", 200)
	checkFields(t, list, "read_at:time stale=false total:float64 omitted=0 failures=[]")
	checkFields(t, first(t, first(t, list["deadlocks"])["members"]), "host:string pid:float64 holds:string waits_for:string kind=mutex nested_pid:float64")
	web.checkMetrics(t, `last_read_timestamp_seconds waiters oldest_hold_seconds deadlocks
		locks{kind="mutex"} locks{kind="read"} locks{kind="write"} locks{kind="permit"}`)

	detail := web.getJSON(t, "/api/v1/lock?name=permit-queue", 200)
	checkFields(t, detail, "name=permit-queue read_at:time stale=false failures=[] deadlocks=[]")
	checkFields(t, first(t, detail["queue"]), "kind=permit permits=3")
	checkFields(t, first(t, detail["queue"])["client"], holderFields)
	checkFields(t, first(t, detail["timeline"]), "kind=permit token:float64 fingerprint:string start:time last_seen:time ended=false")
	checkFields(t, first(t, detail["timeline"])["holder"], "host:string pid:float64")
	held := first(t, detail["locks"])
	checkFields(t, held, "name=permit-queue kind=permit state=held token:float64 fingerprint:string until:time left:float64 waiters=2 permits=1 permits_in_use=1 limit=3")
	checkFields(t, held["holder"], holderFields)

	search := func(query string) object { return first(t, web.getJSON(t, "/api/v1/locks?"+query, 200)["locks"]) }
	checkFields(t, search("q=latch"), "kind=latch state=closed count=2")
	checkFields(t, search("q=leader")["leader"], "value:string token:float64 host:string pid:float64")
	checkFields(t, search("q=failed-run")["last_run"], "outcome=failed details:string started:time period=86400 due:time token:float64 host:string pid:float64")
	checkFields(t, search("q=detached")["holder"], "detached=true")
	checkFields(t, search("q=resting")["holder"], "resting=true")
	checkFields(t, search("sort=-name&offset=1&limit=1"), "name=writer")
	for order := range strings.FieldsSeq("name kind holder age left waiters") {
		search("sort=" + order)
	}
}
