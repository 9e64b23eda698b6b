package cron

import (
	"context"
	"errors"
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
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/locker"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/output"
	"github.com/holdfast-go/holdfast/driver/drivertest"
	"github.com/holdfast-go/holdfast/store/memstore"
)

// A fleet is replicas in virtual time. A job's command is "./ok" or "./fail", and how long it takes.
type fleet struct {
	*testing.T
	server  *memstore.Server
	ahead   atomic.Int64 // the wall clock, of the clock of timers and of the store
	maxJobs int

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

func (f *fleet) start(text string) *replica {
	r := &replica{net: drivertest.NewFaulty(f.server.Store()), reloads: make(chan []*crontab.Job)}
	c, err := holdfast.New(r.net, nil)
	if err != nil {
		f.Fatal(err)
	}
	d := New(Config{
		Group: "g", MaxJobs: f.maxJobs, Client: func() (*holdfast.Client, error) { return c, nil }, Now: f.Now,
		Log: func(e output.Event) {
			f.mu.Lock()
			defer f.mu.Unlock()
			if e.Event == "new" {
				f.news++
				return
			}
			f.log = append(f.log, fmt.Sprint(e.Event, " ", e.Tick.Format("15:04"), " ", e.Message))
		},
		Attempt: func(s Start, started func(int64)) Result { return f.attempt(r, c, s, started) },
		OnFailure: func(_ string, run holdfast.RunInfo) {
			f.mu.Lock()
			defer f.mu.Unlock()
			f.alerts = append(f.alerts, strings.TrimSpace(fmt.Sprint(run.Tick.Format("15:04"), " ", run.Outcome, " ", run.Output)))
		},
	})
	r.Daemon = d
	ctx, cancel := context.WithCancel(context.Background())
	var running sync.WaitGroup
	jobs := f.parse(text)
	running.Go(func() { d.Run(ctx, jobs, r.reloads) })
	r.stop = func() {
		cancel()
		running.Wait()
		c.Close(ctx)
	}
	f.Cleanup(r.stop)
	synctest.Wait()
	return r
}

// attempt stands in for "holdfast run".
func (f *fleet) attempt(r *replica, c *holdfast.Client, s Start, started func(int64)) Result {
	if r.broken.Load() {
		return Result{Reason: "no such program", Broken: true}
	}
	result := Result{Attempt: 1, Outcome: holdfast.RunSucceeded}
	work := func(ctx context.Context, token int64) error {
		started(token)
		f.mu.Lock()
		f.runs, f.starts, f.hosts = append(f.runs, s.Tick.Time.Format("15:04Z07")), append(f.starts, f.Now()), append(f.hosts, r)
		f.mu.Unlock()
		program, takes, _ := strings.Cut(s.Job.Command, " ")
		result.Took, _ = time.ParseDuration(takes)
		if time.Sleep(result.Took); program == "./fail" || ctx.Err() != nil {
			result.Outcome, result.Details, result.Output = holdfast.RunFailed, "broken", "its output"
			return errors.New(result.Details)
		}
		return nil
	}
	locked := func(ctx context.Context, l *holdfast.Lease) error { return work(ctx, l.Token()) }
	switch ctx := context.Background(); {
	case s.Job.Unlocked():
		_ = work(ctx, s.Token)
	case s.Manual:
		_ = c.Mutex(s.Job.Name, nil).Do(ctx, locked)
	default:
		run, err := c.OnceAt(s.Job.Name, s.Tick, &holdfast.OnceOptions{
			Attempts: s.Job.Attempts(), TTL: s.Job.TTL(s.Tick), Clock: f, Program: locker.ProgramName(s.Job.Argv()),
		}).TryStart(ctx)
		if err != nil {
			return Result{Reason: err.Error()}
		}
		result.Attempt = run.Attempt()
		_, _ = run.Do(ctx, locked)
	}
	return result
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
func (f *fleet) job() (*holdfast.Job, holdfast.Record) {
	c, err := holdfast.New(f.server.Store(), nil)
	if err != nil {
		f.Fatal(err)
	}
	f.Cleanup(func() { c.Close(context.Background()) })
	r, _ := c.Record(f.Context(), "g/a")
	return c.Job("g/a"), r
}

// after checks the ticks that run during d, and the beginnings of the distinct lines that are logged.
func (f *fleet) after(d time.Duration, runs string, log ...string) {
	f.Helper()
	time.Sleep(d)
	synctest.Wait()
	f.mu.Lock()
	defer f.mu.Unlock()
	if got := strings.Join(f.runs, " "); got != runs || !slices.EqualFunc(slices.Compact(slices.Clone(f.log)), log, strings.HasPrefix) {
		f.Errorf("by %v, the ticks %q ran with the log %q; want %q and %q", f.Now().UTC(), got, f.log, runs, log)
	}
	f.runs, f.log = nil, nil
}
