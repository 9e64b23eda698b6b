// Package roster keeps a replica of "holdfast cron" and its jobs on record. That is for operators,
// and lets a replica refuse an [Edit] of a job that another still has. Jobs also run without the record.
//
// A member is a replica's entry in the record of its group, and a beat is the sign of life that
// rewrites it. A table is the jobs of one load of the crontab. To register a job is to put its
// schedule and its table's digest into its state, and a pass does so for a whole table.
package roster

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/cron/jobstore"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/crontab"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/output"
	"github.com/holdfast-go/holdfast/internal/lockerr"
	"github.com/holdfast-go/holdfast/internal/record"
	"github.com/holdfast-go/holdfast/internal/task"
)

const (
	// beatRetry is the pause after a sign of life that met an outage.
	beatRetry = 10 * time.Second

	// LastBeatLimit is how long the last sign of life may delay a stop.
	LastBeatLimit = 2 * time.Second
)

// Config describes a replica.
type Config struct {
	Group, Host, Version string

	File  string // the crontab's path
	Store *jobstore.Store
	Now   func() time.Time // the wall clock
	Log   func(output.Event)
}

// A Member keeps a replica in the record of its group. It is safe for concurrent use.
type Member struct {
	config  Config
	id      string
	started time.Time
	table   atomic.Pointer[table] // the latest
	changed chan struct{}         // the next beat has something new to say
	beaten  chan struct{}

	gate      gate
	announced atomic.Pointer[table] // a reload that is admitted, but not loaded yet

	passNeeded atomic.Bool // some job may not be registered
	refused    atomic.Bool // see SetRefused

	mu      sync.Mutex // is held during a beat, and guards the fields below
	view    view
	beatAt  time.Time // of the latest one that succeeded
	absence int       // counts the times that the others may have given this replica up
}

// A view is what a replica knows after a beat.
type view struct {
	table *table
	group *record.GroupState // nil if the beat has failed
	news  string             // changes when the jobs' states may need to be corrected
}

// New returns a Member. Call Load before Run.
func New(c Config) *Member {
	return &Member{config: c, id: newID(), started: time.Now(), changed: make(chan struct{}, 1), beaten: make(chan struct{}, 1)}
}

// Load replaces the jobs. It must not be called concurrently with itself.
func (m *Member) Load(l Load) {
	t := &table{Load: l, byName: map[string]*crontab.Job{}, warned: map[string]bool{}}
	for _, job := range l.Shared {
		t.byName[job.Name] = job.Job
	}
	if before := m.table.Load(); before != nil {
		t.previous = before.byName
	}
	m.table.Store(t)
	if next := m.announced.Load(); next != nil && next.Digest == t.Digest {
		m.announced.CompareAndSwap(next, nil)
	}
	task.Signal(m.changed)
}

// ID returns the replica's ID in its group.
func (m *Member) ID() string { return m.id }

// Job returns the shared job with that name from the latest load, or nil.
func (m *Member) Job(name string) *crontab.Job { return m.table.Load().byName[name] }

// SetRefused records whether the replica has refused the latest version of its file.
func (m *Member) SetRefused(refused bool) {
	if m.refused.Swap(refused) != refused {
		task.Signal(m.changed)
	}
}

// RequestPass makes the member register all jobs again after its next beat.
func (m *Member) RequestPass() { m.passNeeded.Store(true) }

// Repair is like RequestPass, but does not wait for the next beat.
func (m *Member) Repair() {
	m.RequestPass()
	task.Signal(m.changed)
}

// MayHaveOthers reports false if the group shows that all its other replicas have stopped. Their last
// signs of life say nothing, because the record may be from an old snapshot.
func (m *Member) MayHaveOthers(ctx context.Context) bool {
	g, err := m.config.Store.Group(ctx, m.config.Group)
	if err != nil || g == nil {
		return !lockerr.IsPermanentRefusal(err)
	}
	return slices.ContainsFunc(g.Replicas, func(r record.Replica) bool { return r.ID != m.id && !r.Stopped })
}

// Run gives signs of life, and keeps the jobs registered, until ctx is done.
func (m *Member) Run(ctx context.Context) {
	if !m.gate.await(ctx) {
		return
	}
	requests, cancel := jobstore.Outlast(ctx)
	defer cancel()
	context.AfterFunc(ctx, func() {
		if m.table.Load().registered.Load() { // Nothing else is worth delaying the stop.
			cancel()
		}
	})
	var beats sync.WaitGroup
	beats.Go(func() { m.keepBeating(ctx, requests) })
	r := &registrar{Member: m, running: ctx}
	for ctx.Err() == nil {
		select {
		case <-m.beaten:
		case <-ctx.Done():
			beats.Wait()
		}
		r.round(requests)
	}
	beats.Wait()
	// This comes after the registrations, because it makes the other replicas correct them.
	last, cancelLast := context.WithTimeout(context.WithoutCancel(ctx), LastBeatLimit)
	defer cancelLast()
	if m.beat(last, true) == nil {
		r.restoreBeforeStop(last)
	}
}

func (m *Member) keepBeating(running, requests context.Context) {
	for {
		select {
		case <-m.changed: // This beat includes it.
		default:
		}
		pause := record.BeatInterval
		if errors.Is(m.beat(requests, false), holdfast.ErrUnavailable) {
			pause = beatRetry
		}
		task.Signal(m.beaten)
		select {
		case <-time.After(pause):
		case <-m.changed:
		case <-running.Done():
			return
		}
	}
}

func (m *Member) beat(ctx context.Context, stopped bool) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	next := m.announced.Load()
	t := m.table.Load()
	self := m.entry(cmp.Or(next, t), stopped)
	var group *record.GroupState
	listed := false
	err := m.config.Store.UpdateGroup(ctx, m.config.Group, func(g *record.GroupState, now time.Time) bool {
		group, listed = g, g.Beat(self, now)
		return listed
	})
	m.view.table, m.view.group = t, nil
	switch {
	case err == nil && listed:
		if time.Since(m.beatAt) > record.MaxSilence {
			m.absence++
		}
		m.beatAt = time.Now()
		m.view.group, m.view.news = group, fmt.Sprint(m.absence, group.Changes, group.LiveCrontabs(time.Now()))
	case err == nil:
		m.config.Store.WarnAboutState("", "this replica is not listed", fmt.Errorf("the group has %d others", record.MaxReplicas))
	case ctx.Err() == nil && !errors.Is(err, holdfast.ErrUnavailable):
		m.config.Store.WarnAboutState("", "this replica is not listed", err)
	}
	return err
}

func (m *Member) entry(t *table, stopped bool) record.Replica {
	return record.Replica{
		ID: m.id, Host: m.config.Host, PID: os.Getpid(), Version: m.config.Version, Started: record.Stamp(m.started),
		Crontab: t.Digest, Jobs: t.Jobs, Each: t.Jobs - len(t.Shared), Loading: !t.registered.Load(), Stopped: stopped, Refused: m.refused.Load(),
	}
}

func (m *Member) latestView() view {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.view
}
