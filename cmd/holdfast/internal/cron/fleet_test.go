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
	news   int
}

type replica struct {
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
		Group: "g", MaxJobs: f.maxJobs, Store: c, Now: f.Now,
		Log: func(e output.Event) {
			f.mu.Lock()
			defer f.mu.Unlock()
			if e.Event == "new" {
				f.news++
				return
			}
			f.log = append(f.log, fmt.Sprint(e.Event, " ", e.Tick.Format("15:04"), " ", e.Message))
		},
		Attempt: func(job *crontab.Job, tick time.Time, started func()) Result {
			return f.attempt(r, c, job, tick, started)
		},
	})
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

func (f *fleet) attempt(r *replica, c *holdfast.Client, job *crontab.Job, tick time.Time, started func()) Result {
	run, err := c.OnceAt(job.Name, job.Schedule.Tick(tick), &holdfast.OnceOptions{Attempts: job.Run.Attempts, Clock: f, Program: locker.ProgramName(job.Argv())}).TryStart(context.Background())
	if err != nil {
		return Result{Reason: err.Error()}
	}
	_, err = run.Do(context.Background(), func(context.Context, *holdfast.Lease) error {
		started()
		f.mu.Lock()
		f.runs, f.starts, f.hosts = append(f.runs, tick.Format("15:04Z07")), append(f.starts, f.Now()), append(f.hosts, r)
		f.mu.Unlock()
		program, takes, _ := strings.Cut(job.Command, " ")
		d, _ := time.ParseDuration(takes)
		if time.Sleep(d); program == "./fail" {
			return errors.New("broken")
		}
		return nil
	})
	if err != nil {
		return Result{Attempt: run.Attempt(), Outcome: holdfast.RunFailed}
	}
	return Result{Attempt: run.Attempt(), Outcome: holdfast.RunSucceeded}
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
