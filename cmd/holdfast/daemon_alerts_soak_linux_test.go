//go:build soak

package main

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
	"path/filepath"
	"syscall"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
	"github.com/holdfast-go/holdfast/test/harness/stores"
)

const consoleToken = "the-token-of-these-consoles"

// A prometheus is a real server with the shipped rules.
type prometheus struct {
	*testEnv
	addr string
}

// startPrometheus scrapes the consoles, which are given by their scrape jobs and addresses.
func startPrometheus(t *testing.T, consoles map[string]string) prometheus {
	p := prometheus{newTestEnv(t), servertest.Addr(t)}
	rules, err := filepath.Abs("../../monitor/prommonitor/alerts.yml")
	servertest.Check(t, err)
	config := fmt.Sprintf("global: {scrape_interval: 3s, evaluation_interval: 3s}\nrule_files: [%q]\nscrape_configs:\n", rules)
	for job, addr := range consoles {
		config += fmt.Sprintf("- {job_name: %s, authorization: {credentials: %s}, static_configs: [{targets: [%q]}]}\n", job, consoleToken, addr)
	}
	p.write("prometheus.yml", config)
	p.command("prometheus", "--config.file=prometheus.yml", "--storage.tsdb.path=data", "--web.listen-address="+p.addr).start().awaitStderr("Server is ready")
	return p
}

// query returns the labels of the series that the expression has now.
func (p prometheus) query(expr string) (series []map[string]string) {
	reply, err := http.Get("http://" + p.addr + "/api/v1/query?query=" + url.QueryEscape(expr))
	servertest.Check(p.t, err)
	defer reply.Body.Close()
	var body struct {
		Error string
		Data  struct {
			Result []struct{ Metric map[string]string }
		}
	}
	servertest.Check(p.t, json.NewDecoder(reply.Body).Decode(&body))
	if body.Error != "" {
		p.t.Fatalf("%s: %s", expr, body.Error)
	}
	for _, r := range body.Data.Result {
		series = append(series, r.Metric)
	}
	return series
}

// await returns once the expression has a series.
func (p prometheus) await(expr string) {
	p.t.Helper()
	for begin := time.Now(); len(p.query(expr)) == 0; time.Sleep(time.Second) {
		if time.Since(begin) > 6*time.Minute {
			p.t.Fatalf("%s stays empty; the alerts are %v", expr, p.query("ALERTS"))
		}
	}
	p.t.Logf("%s: %s", time.Now().Format(time.TimeOnly), expr)
}

func firing(alert, labels string) string {
	return fmt.Sprintf(`ALERTS{alertstate="firing", alertname=%q, %s}`, alert, labels)
}

// console starts one for the store.
func (e *testEnv) console(store string) (r *process, addr string) {
	addr = servertest.Addr(e.t)
	r = e.command("holdfast", "serve", "--store", store, "--listen", addr)
	r.Env = append(r.Env, "HOLDFAST_CONSOLE_TOKEN="+consoleToken)
	return r.start(), addr
}

// watchingReplica starts one of the group that follows the file.
func (e *testEnv) watchingReplica(store, group, file string) *process {
	r := e.command("holdfast", "cron", "--store", store, "--watch", group, file).start()
	r.awaitStderr("loaded 1 job")
	return r
}

// Each accident has a group of its own. They all begin first, so that their alerts' delays pass together.
func TestDaemonsAlertsFireAndEndInPrometheus(t *testing.T) {
	stores.SkipUnlessSelected(t, "redis")
	testutil.NeedCommand(t, "prometheus")
	t.Parallel()
	const named, often = "# holdfast: --name job --catch-up 12h\n", "*/5 * * * * * * "
	e, store := newTestEnv(t), redistest.Start(t, redistest.Spec{Defaults: true}).URL()
	_, addr := e.console(store)
	doomed, doomedAddr := e.console("sqlite:" + e.storeDir())
	p := startPrometheus(t, map[string]string{"console": addr, "doomed": doomedAddr})

	p.await(`holdfast_store_up{job="doomed"}`)
	doomed.signal(syscall.SIGKILL)

	const valid = named + "@yearly true\n"
	e.write("refused", valid)
	e.watchingReplica(store, "refused", "refused")
	e.write("refused", valid+"61 * * * * true\n")

	e.write("emptied", named+often+"echo >emptied.ran\n")
	e.watchingReplica(store, "emptied", "emptied")
	e.watchingReplica(store, "emptied", "emptied")
	e.awaitFile("emptied.ran")
	e.write("emptied", "CRON_TZ=UTC\n")

	// The second replica runs the old schedule once more, after the first has registered the new one.
	daily := named + time.Now().Add(12*time.Hour).Format("4 15 * * * true\n")
	e.write("first", named+often+"true\n")
	e.write("second", named+often+"echo >>second.ran\n")
	first, second := e.watchingReplica(store, "rarer", "first"), e.watchingReplica(store, "rarer", "second")
	e.write("first", daily)
	p.await(`holdfast_store_cron_jobs_differ{name="rarer"} == 1`)
	before := len(e.read("second.ran"))
	testutil.Eventually(t, "the old schedule has run again", func() bool { return len(e.read("second.ran")) > before+1 })
	e.write("second", daily)
	p.await(`holdfast_store_cron_jobs_differ{name="rarer"} == 0`)

	// Two ticks in a row make a daily job overdue within seconds. No replica is up for them.
	tick := time.Now().Add(40 * time.Second).Truncate(10 * time.Second)
	e.write("missed", fmt.Sprintf("%s%d,%d %s echo ran >>missed.ran\n", named, tick.Second(), tick.Second()+1, tick.Format("4 15 * * * *")))
	withdrawn := e.watchingReplica(store, "missed", "missed")
	p.await(`holdfast_store_job_overdue{name="missed/job"}`)
	stopAll(withdrawn)
	p.await(firing("HoldfastJobOverdue", `name="missed/job"`))
	e.command("holdfast", "cron", "--store", store, "--run", "job", "missed", "missed").start().wantExit(0)
	returned := e.watchingReplica(store, "missed", "missed")
	p.await("absent(" + firing("HoldfastJobOverdue", `name="missed/job"`) + ")")

	p.await(firing("HoldfastJobOverdue", `name="emptied/job"`))
	e.write("emptied", named+often+"true\n")
	p.await("absent(" + firing("HoldfastJobOverdue", `name="emptied/job"`) + ")")
	p.await(firing("HoldfastCronReloadRefused", `name="refused"`))
	e.write("refused", valid)
	p.await("absent(" + firing("HoldfastCronReloadRefused", `name="refused"`) + ")")
	p.await(firing("HoldfastConsoleDown", `job="doomed"`))

	stopAll(returned, first, second)
	if runs := e.read("missed.ran"); runs != "ran\n" {
		t.Errorf("the runs of the missed job are %q", runs)
	}
	if fired := p.query(`count_over_time(ALERTS{alertstate="firing"}[1h])`); len(fired) != 4 {
		t.Errorf("beside the four accidents, no alert may fire, and none for the rarer schedule: %v", fired)
	}
}
