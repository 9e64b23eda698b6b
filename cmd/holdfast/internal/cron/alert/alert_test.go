package alert

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/cron/jobstore"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/crontab"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/output"
	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/driver/drivertest"
	"github.com/holdfast-go/holdfast/store/memstore"
)

// A group is the hooks of several replicas on one memory store, in virtual time.
type group struct {
	*testing.T
	server *memstore.Server
	tasks  sync.WaitGroup

	mu    sync.Mutex
	calls []string // of all hooks
}

type replica struct {
	*Hook
	net *drivertest.Faulty
}

func inGroup(t *testing.T, test func(*group)) {
	synctest.Test(t, func(t *testing.T) { test(&group{T: t, server: memstore.NewServer()}) })
}

func (g *group) replica(host string) replica {
	net := drivertest.NewFaulty(g.server.Store())
	c, err := holdfast.New(net, nil)
	if err != nil {
		g.Fatal(err)
	}
	g.Cleanup(func() { c.Close(context.Background()) })
	log := func(output.Event) {}
	store := jobstore.New(func() (*holdfast.Client, error) { return c, nil }, log, func() {})
	onFailure := func(_ string, run holdfast.RunInfo) {
		g.mu.Lock()
		defer g.mu.Unlock()
		g.calls = append(g.calls, fmt.Sprint(host, " ", run.Outcome, ": ", run.Details))
	}
	return replica{net: net, Hook: &Hook{
		Store: store, Tasks: &g.tasks, Host: host, Now: time.Now, Log: log, OnFailure: onFailure,
		Patience: 15 * time.Second, HeadStart: 4 * time.Second,
	}}
}

// follow returns a new Reporter, as for another tick of the job.
func (r replica) follow(name string) *Reporter {
	return new(r.Reporter(context.Background(), name, func() *crontab.Job { return new(crontab.Job) }))
}

// wantCalls waits for all reports, and checks the calls of the hooks.
func (g *group) wantCalls(want ...string) {
	g.Helper()
	g.tasks.Wait()
	if !slices.Equal(g.calls, want) {
		g.Errorf("the hooks got %q, want %q", g.calls, want)
	}
}

func hour(n int) time.Time { return time.Date(2000, 1, 1, n, 0, 0, 0, time.UTC) }

var failed = holdfast.RunInfo{Tick: hour(0), Attempt: 1, Outcome: holdfast.RunFailed, Details: "exit 1"}

func TestOnlyTheReplicaOfAFailedRunReportsIt(t *testing.T) {
	inGroup(t, func(g *group) {
		g.replica("other").follow("job").Alert(failed, false)
		time.Sleep(time.Second)
		g.replica("own").follow("job").Alert(failed, true)
		g.wantCalls("own failed: exit 1")
	})
}

func TestReportInAnOutageIsClaimedAfterwards(t *testing.T) {
	inGroup(t, func(g *group) {
		own := g.replica("own")
		own.net.Partition(driver.ErrUnavailable)
		own.follow("job").Alert(failed, true)
		time.Sleep(time.Minute)
		own.net.Heal()
		g.replica("other").follow("job").Alert(failed, false)
		g.wantCalls("own failed: exit 1")
	})
}

func TestJobsThatAreOverdueInAnOutageShareOneReport(t *testing.T) {
	inGroup(t, func(g *group) {
		a := g.replica("a")
		a.net.Partition(driver.ErrUnavailable)
		for _, name := range []string{"first", "second", "third"} {
			a.follow(name).Alert(holdfast.RunInfo{Tick: hour(0), Outcome: Overdue, Details: name}, false)
			time.Sleep(time.Second)
		}
		g.wantCalls("a overdue: first; the same holds for 2 other jobs")
	})
}

func TestOnlyTheFirstGapOfAnOutageIsReported(t *testing.T) {
	inGroup(t, func(g *group) {
		a := g.replica("a")
		a.net.Partition(driver.ErrUnavailable)
		_, _ = a.Store.Ticks(g.Context(), "job") // This read begins the outage.
		for n := range 2 {
			a.follow("job").ReportGap(hour(n), hour(n), fmt.Sprint("tick ", n))
		}
		g.wantCalls("a missed: tick 0; further ticks that the job misses in this outage are only logged")
	})
}
