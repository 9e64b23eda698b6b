//go:build soak

package main

import (
	"context"
	"html"
	"log/slog"
	"net/http/httptest"
	"regexp"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/console"
	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/driver/drivertest"
	"github.com/holdfast-go/holdfast/internal/record"
	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
	"github.com/holdfast-go/holdfast/test/harness/stores"
)

// A consoleTab visits a console that may run the job "g/job".
type consoleTab struct {
	t       *testing.T
	console *console.Console
}

func openConsole(t *testing.T, store driver.Store) consoleTab {
	locks, err := holdfast.New(store, nil)
	servertest.Check(t, err)
	t.Cleanup(func() { _ = locks.Close(context.Background()) })
	c, err := console.New(locks, &console.Options{NoAuth: true, AllowRun: true, Refresh: 200 * time.Millisecond, Logger: slog.New(slog.DiscardHandler)})
	servertest.Check(t, err)
	t.Cleanup(c.Close)
	return consoleTab{t, c}
}

var markup = regexp.MustCompile(`(?s)<style>.*</style>|<script>.*</script>|<[^>]*>`)

// visit returns the status and the words of a page.
func (b consoleTab) visit(method, target string) (status int, text string) {
	w := httptest.NewRecorder()
	b.console.ServeHTTP(w, httptest.NewRequest(method, target, nil))
	return w.Code, html.UnescapeString(strings.Join(strings.Fields(markup.ReplaceAllString(w.Body.String(), " ")), " "))
}

// runNow sends the form of "Run now". The same confirmation stands for a browser that sends it again.
func (b consoleTab) runNow(confirmation string) {
	b.t.Helper()
	if status, text := b.visit("POST", "/run?name=g/job&confirmation="+confirmation); status != 303 {
		b.t.Fatalf("status %d: %s", status, text)
	}
}

// await waits until the job's page has all the texts.
func (b consoleTab) await(texts ...string) {
	b.t.Helper()
	var page string
	if !testutil.Poll(func() bool {
		_, page = b.visit("GET", "/lock?name=g/job")
		for _, text := range texts {
			if !strings.Contains(page, text) {
				return false
			}
		}
		return true
	}) {
		b.t.Fatalf("the page lacks one of %q: %s", texts, page)
	}
}

// The replica's claim, the console's request and its notice, and the browser's form all lose a reply.
func TestRunNowRunsOnceAlthoughRepliesAreLost(t *testing.T) {
	stores.SkipUnlessSelected(t, "redis")
	t.Parallel()
	e, d := newTestEnv(t), stores.Named("redis").Start(t)
	remote, links := d.Link(t)
	e.write("crontab", "# holdfast: --name job --overlap\n@yearly echo ran >>runs") // No lock hides a second run.
	replica := e.replica(remote)
	e.awaitJob(d.URL)
	network := drivertest.NewFaulty(d.NewStore(t))
	var written sync.Map
	network.Plan(func(c drivertest.Call) drivertest.Fault {
		if c.Method != drivertest.Put {
			return drivertest.Fault{}
		}
		_, again := written.LoadOrStore(c.Name, true)
		return drivertest.Fault{LoseReply: !again}
	})
	b := openConsole(t, network)

	const claim = `"state":"running"`
	links[0].DropReplies(claim)
	b.runNow("first")
	links[0].WaitDroppedReply(t, claim)
	links[0].Heal()
	b.await("State succeeded Requested by")
	b.runNow("first")
	time.Sleep(5 * time.Second) // A second request would have been taken.
	stopAll(replica)
	if _, lost := written.Load(record.InboxPrefix + "g"); !lost || e.read("runs") != "ran\n" {
		t.Errorf("the runs are %q; the notice has lost its reply: %v", e.read("runs"), lost)
	}
}

// A skewedStore shows its client the records as they would be if the clocks of all other clients were
// ahead by lead. A test cannot set the clock of a replica's process.
type skewedStore struct {
	*drivertest.Faulty
	lead time.Duration
}

var storedTime = regexp.MustCompile(`\d{4}-\d\d-\d\dT[\d:.]+Z`)

func shiftTimes(data []byte, d time.Duration) []byte {
	return storedTime.ReplaceAllFunc(data, func(text []byte) []byte {
		t, _ := time.Parse(time.RFC3339Nano, string(text))
		return t.Add(d).AppendFormat(nil, time.RFC3339Nano)
	})
}

func (s skewedStore) Get(ctx context.Context, name string) (driver.Value, error) {
	v, err := s.Faulty.Get(ctx, name)
	v.Data = shiftTimes(v.Data, s.lead)
	return v, err
}

func (s skewedStore) Put(ctx context.Context, p driver.Put) (driver.Value, error) {
	p.Data = shiftTimes(p.Data, -s.lead)
	v, err := s.Faulty.Put(ctx, p)
	v.Data = shiftTimes(v.Data, s.lead)
	return v, err
}

func (s skewedStore) Values(ctx context.Context) ([]driver.Value, error) {
	all, err := s.Faulty.Values(ctx)
	for i, v := range all {
		all[i].Data = shiftTimes(v.Data, s.lead)
	}
	return all, err
}

func TestRunNowOnAReplicaWhoseClockIsWrong(t *testing.T) {
	stores.SkipUnlessSelected(t, "redis")
	t.Parallel()
	for _, lead := range []time.Duration{-time.Hour, -time.Minute, time.Minute, time.Hour} {
		t.Run(lead.String(), func(t *testing.T) {
			t.Parallel()
			e, d := newTestEnv(t), stores.Named("redis").Start(t)
			e.write("crontab", "# holdfast: --name job\n@yearly echo ran >>runs; hold up stop; test -e repaired")
			replica := e.replica(d.URL)
			defer stopAll(replica)
			e.awaitJob(d.URL)
			b := openConsole(t, skewedStore{drivertest.NewFaulty(d.NewStore(t)), lead})
			if lead.Abs() > record.MaxSilence {
				status, text := b.visit("POST", "/run?name=g/job")
				time.Sleep(5 * time.Second) // A request would have been taken.
				if status != 409 || !strings.Contains(text, "clock") || e.exists("runs") {
					t.Errorf("status %d, and the job has run: %v; %s", status, e.exists("runs"), text)
				}
				return
			}
			b.runNow("first")
			b.await("Job State running", "State running Requested by")
			e.write("stop", "now")
			b.await("Job State failed", "State failed Requested by")
			e.write("repaired", "yes")
			b.runNow("second")
			b.await("Job State succeeded", "State succeeded Requested by")
			if runs := e.read("runs"); runs != "ran\nran\n" {
				t.Errorf("two requests gave the runs %q", runs)
			}
		})
	}
}
