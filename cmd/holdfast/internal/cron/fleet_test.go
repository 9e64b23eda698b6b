package cron

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"
	_ "time/tzdata"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/crontab"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/output"
	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/driver/drivertest"
	"github.com/holdfast-go/holdfast/internal/admin"
	"github.com/holdfast-go/holdfast/store/memstore"
)

// A fleet is replicas in virtual time. A job's command is "./ok", "./fail" or "./flaky", and how long it takes.
type fleet struct {
	*testing.T
	server  *memstore.Server
	ahead   atomic.Int64 // the wall clock, of the clock of timers and of the store
	maxJobs int
	others  atomic.Int64 // the connections of the server's other users; 0 if it has no limit
	running atomic.Int64 // the connections of jobs
	history history

	startsCutOff bool
	startTime    time.Duration // of the process of an attempt

	mu     sync.Mutex
	runs   []string // ticks
	starts []time.Time
	hosts  []*replica
	log    []string
	alerts []string
	news   int
}

type replica struct {
	*Daemon
	broken  atomic.Bool // it cannot start any job
	dead    atomic.Bool // what it still does has no effect
	cancel  func()      // stops it without waiting
	net     *drivertest.Faulty
	reloads chan []*crontab.Job
	stop    func()
}

// inFleet starts at the given time in UTC. The store's clock is a day ahead, to allow for steps.
func inFleet(t *testing.T, start string, test func(*fleet)) {
	synctest.Test(t, func(t *testing.T) {
		at, err := time.Parse(time.DateTime, start)
		if err != nil {
			t.Fatal(err)
		}
		time.Sleep(time.Until(at) + 24*time.Hour)
		f := &fleet{T: t, server: memstore.NewServer()}
		f.step(-24 * time.Hour)
		test(f)
	})
}

func (f *fleet) Now() time.Time { return time.Now().Add(time.Duration(f.ahead.Load())) }

func (f *fleet) step(d time.Duration) { f.ahead.Add(int64(d)) }

func (f *fleet) parse(text string) []*crontab.Job {
	file := crontab.Parse("CRON_TZ=UTC\n"+text, crontab.Config{Group: "g", Defaults: crontab.Options{CatchUp: 5 * time.Minute}})
	if !file.Valid() {
		f.Fatal(file.Problems)
	}
	return file.Jobs
}

// newReplica returns one that does not run yet.
func (f *fleet) newReplica() *replica {
	r := &replica{net: drivertest.NewFaulty(f.server.Store()), reloads: make(chan []*crontab.Job)}
	c, err := holdfast.New(limitedStore{r.net, f}, nil)
	if err != nil {
		f.Fatal(err)
	}
	if f.startsCutOff {
		r.net.Partition(driver.ErrUnavailable)
	}
	f.Cleanup(func() {
		closing, cancel := context.WithCancel(context.Background())
		cancel()
		c.Close(closing)
	})
	r.Daemon = New(Config{
		Group: "g", MaxJobs: f.maxJobs, Client: func() (*holdfast.Client, error) { return c, nil }, Now: f.Now,
		Log: func(e output.Event) {
			if r.dead.Load() {
				return
			}
			f.history.addEvent(r, e)
			f.mu.Lock()
			defer f.mu.Unlock()
			if e.Event == "new" {
				f.news++
				return
			}
			f.log = append(f.log, fmt.Sprint(e.Event, " ", e.Tick.Format("15:04"), " ", e.Message))
		},
		Attempt: func(s Start, started func(int64)) Result { return f.attempt(r, c, s, started) },
		OnFailure: func(name string, run holdfast.RunInfo) {
			if r.dead.Load() {
				return
			}
			f.history.addAlert(name, run)
			f.mu.Lock()
			defer f.mu.Unlock()
			f.alerts = append(f.alerts, strings.TrimSpace(fmt.Sprint(run.Tick.Format("15:04"), " ", run.Outcome, " ", run.Output)))
		},
	})
	return r
}

func (f *fleet) start(text string) *replica {
	r := f.newReplica()
	f.run(r, f.parse(text))
	return r
}

func (f *fleet) run(r *replica, jobs []*crontab.Job) {
	ctx, cancel := context.WithCancel(context.Background())
	r.cancel = cancel
	var running sync.WaitGroup
	running.Go(func() { r.Run(ctx, jobs, r.reloads) })
	r.stop = func() {
		cancel()
		running.Wait()
	}
	f.Cleanup(r.stop)
	synctest.Wait()
}

// wantAlerts checks the calls of OnFailure on all replicas since its last call.
func (f *fleet) wantAlerts(want ...string) {
	f.Helper()
	f.mu.Lock()
	defer f.mu.Unlock()
	if !slices.Equal(f.alerts, want) {
		f.Errorf("by %v, the alerts are %q, want %q", f.Now().UTC(), f.alerts, want)
	}
	f.alerts = nil
}

// job returns the job "g/a" and its record, through a client without faults.
func (f *fleet) job() (*admin.Job, admin.Record) {
	c, err := holdfast.New(f.server.Store(), nil)
	if err != nil {
		f.Fatal(err)
	}
	f.Cleanup(func() { c.Close(context.Background()) })
	r, _ := admin.Of(c).Record(f.Context(), "g/a")
	return admin.Of(c).Job("g/a"), r
}

// after checks the ticks that run during d, and the beginnings of the distinct lines that are logged.
func (f *fleet) after(d time.Duration, runs string, log ...string) {
	f.Helper()
	synctest.Sleep(d)
	f.mu.Lock()
	defer f.mu.Unlock()
	if got := strings.Join(f.runs, " "); got != runs || !slices.EqualFunc(slices.Compact(slices.Clone(f.log)), log, strings.HasPrefix) {
		f.Errorf("by %v, the ticks %q ran with the log %q; want %q and %q", f.Now().UTC(), got, f.log, runs, log)
	}
	f.runs, f.log = nil, nil
}

// forget drops the runs and the log so far.
func (f *fleet) forget() {
	synctest.Wait()
	f.mu.Lock()
	defer f.mu.Unlock()
	f.runs, f.log = nil, nil
}
