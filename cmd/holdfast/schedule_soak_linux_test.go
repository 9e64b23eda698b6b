//go:build soak

package main

import (
	"fmt"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast/test/harness/stores"
)

func TestScheduleOnEveryStore(t *testing.T) {
	t.Parallel()
	for _, s := range append(stores.Without(stores.Quorum), stores.RedisCluster) {
		t.Run(s.Name, func(t *testing.T) {
			url := s.URL(t)
			newTestEnv(t).command("holdfast", "init", "--store", url).start().wantExit(0)
			t.Run("each tick runs once", func(t *testing.T) { testEachTickRunsOnce(t, url) })
			t.Run("a stand-by finishes a killed run's tick", func(t *testing.T) { testStandByFinishesTick(t, url) })
		})
	}
}

// Forty processes start for each of three ticks, half of them with --attempts 2.
func testEachTickRunsOnce(t *testing.T, url string) {
	const processes, gap = 40, 10 * time.Second
	e, first := newTestEnv(t), time.Now().UTC().Truncate(time.Second)
	spec := fmt.Sprintf("CRON_TZ=UTC %d/10 * * * * *", first.Second()%10)
	var want []string
	for n := range time.Duration(3) {
		tick := first.Add(n * gap)
		want = append(want, tick.Format(time.RFC3339))
		time.Sleep(time.Until(tick))
		var runs []*process
		for i := range processes {
			r := e.holdfast("--schedule", spec, "--attempts", fmt.Sprint(1+i%2), "job", "--", "sh", "-c", "echo $HOLDFAST_TICK >>runs; sleep 1")
			r.Env = append(r.Env, "HOLDFAST_STORE="+url)
			runs = append(runs, r.start())
		}
		for _, r := range runs {
			if r.wantExit(0); r.out.String()+r.err.String() != "" {
				t.Errorf("a run printed %q and %q", r.out, r.err)
			}
		}
	}
	if got := strings.Fields(e.read("runs")); !slices.Equal(got, want) {
		t.Errorf("the job ran for %v, want %v", got, want)
	}
}

func testStandByFinishesTick(t *testing.T, url string) {
	e, tick := newTestEnv(t), pastTick(11)
	start := func(script string) *process {
		r := e.holdfast("--schedule", dailyAt(tick), "--attempts", "2", "--ttl", "6s", "--json", "killed", "--", "sh", "-c", script)
		r.Env = append(r.Env, "HOLDFAST_STORE="+url)
		return r.start()
	}
	first := start("hold up stop")
	e.awaitFile("up")
	var standBys []*process
	for range 3 {
		r := start("echo $HOLDFAST_TICK >>runs")
		r.awaitStderr(`"standing_by":true`)
		standBys = append(standBys, r)
	}
	first.signal(syscall.SIGKILL)
	for _, r := range standBys {
		r.wantExit(0)
	}
	if got, want := e.read("runs"), tick.Format(time.RFC3339)+"\n"; got != want {
		t.Errorf("the stand-bys ran for %q, want %q", got, want)
	}
}

// The command has its own zone database, as it must in a container that has no other file.
func TestScheduleNeedsNoZoneFiles(t *testing.T) {
	t.Parallel()
	e, tick := newTestEnv(t), pastTick(11)
	script := `mount -t tmpfs tmpfs /usr/share && GOROOT=/no/such ZONEINFO= holdfast run --schedule "$0" job -- printenv HOLDFAST_TICK`
	r := e.command("unshare", append(asRoot(), "--mount", "sh", "-c", script, dailyAt(tick))...).start()
	r.wantExit(0)
	if got, want := r.out.String(), tick.Format(time.RFC3339)+"\n"; got != want {
		t.Errorf("stdout = %q, want %q", got, want)
	}
}
