package cron

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"math"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/sync/semaphore"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/cron/alert"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/cron/connlimit"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/cron/jobstore"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/cron/losses"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/cron/roster"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/crontab"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/output"
)

const (
	// clockInterval is the longest sleep. Timers notice neither a step of the clock nor a suspend.
	clockInterval = time.Second

	// maxStarting limits the attempts that have not started their job yet, so that many jobs with one
	// tick do not all connect at once.
	maxStarting = 8
)

// A Start describes an attempt.
type Start struct {
	Job    *crontab.Job
	Tick   holdfast.Tick // for a manual run, the latest
	Manual bool
	Token  int64 // with --overlap, that of the tick's claim

	// Settles means that the success of a manual run counts for Tick.
	Settles bool

	// These are zero unless the run was requested.
	Request string // the ID
	StartBy int64  // see cronchild.StartByFlag

	// Run is zero unless the job's state has such runs. It lacks the token of the job's lock.
	Run holdfast.RunInfo

	// Ended may be nil. It is called when the job has ended, before its outcome is on record.
	Ended func(Result)
}

// A Result is the end of an attempt.
type Result struct {
	Attempt int // 0 if the job did not start
	Code    int // the exit code of "holdfast run"

	// If the job started.
	Outcome         holdfast.Outcome
	Took            time.Duration
	Details, Output string

	// If it did not.
	Reason string
	Broken bool // the reason will not pass by itself
}

// Config connects a Daemon to its surroundings.
type Config struct {
	Group   string
	Host    string
	Version string
	File    string                           // the crontab's path
	MaxJobs int                              // the limit of concurrent attempts; 0 for none
	Client  func() (*holdfast.Client, error) // its error matches holdfast.ErrUnavailable
	Now     func() time.Time                 // the wall clock
	Log     func(output.Event)

	// Attempt tries to run a job. It calls started once the job runs.
	Attempt func(s Start, started func(token int64)) Result

	// OnFailure is told of a tick that has finally failed, could not start or is overdue, if possible on
	// only one replica. It must not block, and may be nil.
	OnFailure func(name string, run holdfast.RunInfo)
}

// A Daemon is one replica.
type Daemon struct {
	Config
	// Member must admit each file before Run and before a reload, and must check a job before RunNow.
	Member   *roster.Member
	store    *jobstore.Store
	entries  map[string]*entry // used only by the goroutine of Run
	latest   time.Time         // the latest reading of the clock, likewise
	caughtUp chan struct{}     // closed after the catch-up of the latest load, likewise
	tasks    sync.WaitGroup
	running  sync.Map // the names that have an attempt on this replica
	jobs     *semaphore.Weighted
	room     *connlimit.Room
	starting *semaphore.Weighted
	spread   spread
	losses   *losses.Guard
	hook     alert.Hook
}

// An entry is a job's place in its schedule.
type entry struct {
	job   atomic.Pointer[crontab.Job]
	first time.Time // its first tick after it was added
	next  time.Time
	end   context.CancelCauseFunc // ends the work on its latest tick
}

// Why a replica stops following a tick.
var (
	errNextTick = errors.New("the next tick has come")
	errReloaded = errors.New("a reload has changed or removed the job")
	errSetBack  = errors.New("the clock was set back")
)

// New returns a Daemon.
func New(c Config) *Daemon {
	d := &Daemon{Config: c, starting: semaphore.NewWeighted(maxStarting)}
	d.store = jobstore.New(c.Client, c.Log, func() { d.losses.NoteLoss() })
	d.hook = alert.Hook{
		Store: d.store, Tasks: &d.tasks, Host: c.Host, Now: c.Now, Log: c.Log, OnFailure: c.OnFailure,
		Patience: statePatience, HeadStart: 2 * maxPoll,
	}
	d.room = connlimit.NewRoom(d.connections, d.takeTurn, c.Log)
	d.Member = roster.New(roster.Config{Group: c.Group, Host: c.Host, Version: c.Version, File: c.File, Store: d.store, Now: c.Now, Log: c.Log})
	d.losses = losses.New(losses.Config{Group: c.Group, Store: d.store, Now: c.Now, Log: c.Log, Register: d.Member.Repair})
	d.jobs = semaphore.NewWeighted(int64(cmp.Or(c.MaxJobs, math.MaxInt)))
	return d
}

// Run starts attempts until ctx is done, and then waits for those that are running. Each list from
// reloads replaces the jobs.
func (d *Daemon) Run(ctx context.Context, jobs []*crontab.Job, reloads <-chan []*crontab.Job) {
	defer d.tasks.Wait()
	d.latest = d.Now().Round(0)
	d.load(ctx, jobs)
	d.tasks.Go(func() { d.Member.Run(ctx) })
	d.tasks.Go(func() { d.losses.Run(ctx) })
	d.tasks.Go(func() { d.serveRequests(ctx) })
	for {
		select {
		case <-time.After(d.advance(ctx)):
		case jobs := <-reloads:
			d.advance(ctx)
			d.load(ctx, jobs)
		case <-ctx.Done():
			return
		}
	}
}

// load replaces the jobs. One that keeps its name and schedule also keeps its current tick.
func (d *Daemon) load(ctx context.Context, jobs []*crontab.Job) {
	old := d.entries
	d.entries = make(map[string]*entry, len(jobs))
	before, caughtUp := d.caughtUp, make(chan struct{})
	d.caughtUp = caughtUp
	l := roster.Load{Digest: crontab.Digest(jobs), At: d.latest, Jobs: len(jobs), CaughtUp: caughtUp}
	var added []*follower
	var shared []string
	for _, job := range jobs {
		e := old[job.Name]
		if e != nil && e.job.Load().Schedule.String() == job.Schedule.String() && e.job.Load().Each == job.Each {
			e.job.Store(job)
			delete(old, job.Name)
		} else {
			e = new(entry)
			e.job.Store(job)
			added = append(added, d.newFollower(ctx, e))
			e.first = e.next
		}
		d.entries[job.Name] = e
		if !job.Each {
			l.Shared = append(l.Shared, roster.Job{Job: job, First: e.first})
			shared = append(shared, job.Name)
		}
	}
	for _, name := range slices.Sorted(maps.Keys(old)) {
		old[name].end(errReloaded)
		if d.entries[name] == nil {
			d.Log(output.Event{Event: "warning", Name: name, Message: "this job has left the crontab, so this replica will not run it again"})
		}
	}
	d.store.Remember(shared)
	d.tasks.Go(func() {
		defer close(caughtUp)
		d.catchUpAll(ctx, added, l.At)
		if before != nil {
			<-before
		}
	})
	d.Member.Load(l)
}

// advance follows the ticks that have come, and returns the time until it must be called again.
func (d *Daemon) advance(ctx context.Context) time.Duration {
	now, sleep := d.Now().Round(0), clockInterval
	setBack := d.latest.Sub(now) > time.Minute // After a smaller step, the jobs just wait.
	d.latest = now
	for _, e := range d.entries {
		switch {
		case setBack: // The records keep ticks from running twice.
			if next := e.job.Load().Schedule.Next(now); next.Before(e.next) {
				e.end(errSetBack)
				e.next = next
			}
		case !now.Before(e.next):
			e.end(errNextTick)
			passed := e.next
			f := d.newFollower(ctx, e)
			f.tick, f.passed = latestTick(f.job(), now), passed
			d.tasks.Go(f.follow)
		}
		sleep = min(sleep, e.next.Sub(now))
	}
	return sleep
}

// newFollower moves e past its latest tick. The caller gives that tick to the follower.
func (d *Daemon) newFollower(ctx context.Context, e *entry) *follower {
	job := e.job.Load()
	f := &follower{Daemon: d, job: e.job.Load, name: job.Name, daemonCtx: ctx}
	f.reporter = d.hook.Reporter(ctx, f.name, f.job)
	f.ctx, e.end = context.WithCancelCause(ctx)
	e.next = job.Schedule.Next(d.latest)
	return f
}

func latestTick(job *crontab.Job, now time.Time) holdfast.Tick {
	tick := job.Schedule.Tick(now)
	if tick.Time.After(now) { // Tick allows for a scheduler that is early.
		return job.Schedule.Tick(tick.Previous)
	}
	return tick
}
