package inspectcmd

import (
	"encoding/json"
	"regexp"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"
	_ "time/tzdata"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/exit"
	"github.com/holdfast-go/holdfast/internal/output/lockjson"
	"github.com/holdfast-go/holdfast/schedule"
	"github.com/holdfast-go/holdfast/store/memstore"
)

// A bubble's clock starts at midnight in UTC, which is 09:00 in this zone.
var hourly = schedule.MustParse("CRON_TZ=Asia/Tokyo 0 * * * *")

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// startTick starts an attempt of the current tick.
func startTick(t *testing.T, in *inspector, name string) *holdfast.Run {
	t.Helper()
	run, err := in.Store.Client.OnceAt(name, hourly.Tick(time.Now()), &holdfast.OnceOptions{Attempts: 2}).Start(t.Context())
	must(t, err)
	return run
}

// runTick makes an attempt that takes two seconds.
func runTick(t *testing.T, in *inspector, name string, outcome holdfast.Outcome, details string) {
	t.Helper()
	run := startTick(t, in, name)
	time.Sleep(2 * time.Second)
	if outcome != holdfast.RunInterrupted {
		must(t, run.Report(outcome, details))
	}
	must(t, run.Unlock())
}

// wantLines checks that text has these lines in this order. In them, a space stands for one or
// more, and an underscore for any word.
func wantLines(t *testing.T, text string, lines ...string) {
	t.Helper()
	pattern := strings.NewReplacer(" ", " +", "_", `\S+`).Replace(regexp.QuoteMeta(strings.Join(lines, "\n")))
	if !regexp.MustCompile("(?m)^" + pattern + "$").MatchString(text) {
		t.Errorf("got\n%s\nwant the lines\n%s", text, strings.Join(lines, "\n"))
	}
}

func TestShowPrintsTheRunsOfAJob(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		in, _ := newTestInspector(t, memstore.NewServer().Store())
		runTick(t, in, "k", holdfast.RunInterrupted, "")
		runTick(t, in, "k", holdfast.RunSucceeded, "")
		time.Sleep(3 * time.Hour)
		runTick(t, in, "k", holdfast.RunFailed, "exit code 3")
		past := []string{
			"2000-01-01 12:00:00 JST 1 failed 2s _ exit code 3",
			"2000-01-01 10:00:00 JST - missed - - 2 ticks",
			"2000-01-01 09:00:00 JST 2 succeeded 2s _",
			"2000-01-01 09:00:00 JST 1 interrupted - _",
		}
		const header = "TICK ATTEMPT OUTCOME TOOK HOST DETAILS"

		stdout, err := runShow(t, in)
		if exit.Code(err) != exit.NotHeld {
			t.Errorf("show = %v, want exit code %d", err, exit.NotHeld)
		}
		wantLines(t, stdout,
			"tick 2000-01-01 12:00:00 JST (6s ago)",
			"outcome failed after 2s (exit code 3)",
			"success 2000-01-01 09:00:04 JST (3h ago)",
			"schedule CRON_TZ=Asia/Tokyo 0 * * * *",
			"next 2000-01-01 13:00:00 JST (in 59m53s)",
			"then 2000-01-01 14:00:00 JST, 2000-01-01 15:00:00 JST",
			"overdue no")
		wantLines(t, stdout, slices.Concat([]string{header}, past)...)

		hanging := startTick(t, in, "k")
		defer hanging.Unlock()
		time.Sleep(70 * time.Minute)
		stdout, err = runShow(t, in)
		must(t, err)
		wantLines(t, stdout, "state held")
		wantLines(t, stdout,
			"next 2000-01-01 14:00:00 JST (in 49m53s)",
			"then 2000-01-01 15:00:00 JST, 2000-01-01 16:00:00 JST",
			"overdue yes: no run has started for 2000-01-01 13:00:00 JST (10m6s ago)")
		wantLines(t, stdout, slices.Concat([]string{
			header, "2000-01-01 13:00:00 JST - missed - - 1 tick", "2000-01-01 12:00:00 JST 2 running - _",
		}, past)...)
	})
}

func TestShowJSONHasTheRunsOfAJob(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		in, stderr := newTestInspector(t, memstore.NewServer().Store())
		in.JSON, in.Out.JSON = true, true
		check := func(line string, last holdfast.Outcome) {
			t.Helper()
			var got lockjson.Stored
			must(t, json.Unmarshal([]byte(line), &got))
			if len(got.Runs) != 2 || got.Runs[0].Outcome != last || got.Runs[0].Attempt != 2 || got.Runs[1].Details != "exit code 3" ||
				got.Runs[1].Tick.IsZero() || got.Schedule != hourly.String() {
				t.Errorf("got %s, want the schedule, a second attempt that is %s, and a failed one", line, last)
			}
		}
		runTick(t, in, "k", holdfast.RunFailed, "exit code 3")
		run := startTick(t, in, "k")
		stdout, _ := runShow(t, in)
		check(stdout, holdfast.RunInProgress)

		must(t, run.Unlock())
		_, _ = runShow(t, in)
		check(stderr.String(), holdfast.RunInterrupted)
	})
}

func TestListMarksJobsThatNeedAttention(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		in, stderr := newTestInspector(t, memstore.NewServer().Store())
		runTick(t, in, "a-stopped", holdfast.RunSucceeded, "")
		runTick(t, in, "b-broken", holdfast.RunFailed, "")
		defer startTick(t, in, "c-hangs").Unlock()
		time.Sleep(70 * time.Minute)
		runTick(t, in, "d-failed", holdfast.RunFailed, "exit code 3")
		runTick(t, in, "e-killed", holdfast.RunInterrupted, "")
		runTick(t, in, "f-healthy", holdfast.RunSucceeded, "")
		defer startTick(t, in, "g-running").Unlock()

		ls := &lister{inspector: *in, all: true}
		print := func() error {
			s, err := ls.read(t.Context(), nil)
			must(t, err)
			return ls.print(s)
		}
		stdout, err := captureStdout(t, print)
		must(t, err)
		wantLines(t, stdout,
			`a-stopped overdue _ _ "0 * * * *" _ due - job _ -`,
			`b-broken failed,overdue _ _ "0 * * * *" _ due - job _ -`,
			`c-hangs held _ _ _ _ _ 0 job _ overdue`,
			`d-failed failed _ _ "0 * * * *" _ 49m50s - job _ "exit code 3"`,
			`e-killed interrupted _ _ "0 * * * *" _ 49m50s - job _ -`,
			`f-healthy succeeded _ _ "0 * * * *" _ 49m50s - job _ -`,
			`g-running held _ _ _ _ _ 0 job _ "0 * * * *"`)
		if want := "holdfast: job \"c-hangs\" is overdue: its last run started 1h10m ago and still holds the lock\n"; stderr.String() != want {
			t.Errorf("ls warned %q, want %q", stderr, want)
		}

		ls.JSON = true
		stdout, err = captureStdout(t, print)
		must(t, err)
		var states []string
		for line := range strings.Lines(stdout) {
			var got lockjson.Unheld
			must(t, json.Unmarshal([]byte(line), &got))
			if got.Overdue {
				states = append(states, got.State)
			}
		}
		if want := []string{"succeeded", "failed", "held"}; !slices.Equal(states, want) {
			t.Errorf("the overdue jobs have the states %q in JSON, want %q", states, want)
		}
	})
}
