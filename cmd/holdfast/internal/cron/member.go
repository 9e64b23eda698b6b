package cron

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"os"
	"sync"
	"sync/atomic"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/cron/jobstore"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/cron/sema"
	"github.com/holdfast-go/holdfast/internal/record"
)

const (
	// beatRetry is the pause after a sign of life that met an outage.
	beatRetry = 10 * time.Second

	lastBeatLimit = 2 * time.Second
)

// A member keeps a replica in the record of its group.
type member struct {
	*Daemon
	id       string
	started  time.Time
	table    atomic.Pointer[table] // the latest
	reloaded sema.Signal
	beaten   sema.Signal

	passNeeded atomic.Bool // some job may not be registered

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

func newMember(d *Daemon) *member {
	return &member{Daemon: d, id: rand.Text()[:12], started: time.Now(), reloaded: make(sema.Signal, 1), beaten: make(sema.Signal, 1)}
}

func (m *member) load(t *table) {
	m.table.Store(t)
	m.reloaded.Give()
}

// run gives signs of life, and keeps the jobs registered, until ctx is done.
func (m *member) run(ctx context.Context) {
	requests, cancel := jobstore.Outlast(ctx)
	defer cancel()
	context.AfterFunc(ctx, func() {
		if m.table.Load().registered.Load() { // Nothing else is worth delaying the stop.
			cancel()
		}
	})
	var beats sync.WaitGroup
	beats.Go(func() { m.keepBeating(ctx, requests) })
	r := &registrar{member: m, running: ctx}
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
	last, cancelLast := context.WithTimeout(context.WithoutCancel(ctx), lastBeatLimit)
	defer cancelLast()
	if m.beat(last, true) == nil {
		r.restoreBeforeStop(last)
	}
}

func (m *member) keepBeating(running, requests context.Context) {
	for {
		select {
		case <-m.reloaded: // This beat includes it.
		default:
		}
		pause := record.BeatInterval
		if errors.Is(m.beat(requests, false), holdfast.ErrUnavailable) {
			pause = beatRetry
		}
		m.beaten.Give()
		select {
		case <-time.After(pause):
		case <-m.reloaded:
		case <-running.Done():
			return
		}
	}
}

func (m *member) beat(ctx context.Context, stopped bool) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	t := m.table.Load()
	self := record.Replica{
		ID: m.id, Host: m.Host, PID: os.Getpid(), Version: m.Version, Started: record.Stamp(m.started),
		Crontab: t.digest, Jobs: t.jobs, Loading: !t.registered.Load(), Stopped: stopped,
	}
	var group *record.GroupState
	listed := false
	err := m.store.UpdateGroup(ctx, m.Group, func(g *record.GroupState, now time.Time) bool {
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
		m.store.WarnAboutState("", "this replica is not listed", fmt.Errorf("the group has %d others", record.MaxReplicas))
	case ctx.Err() == nil && !errors.Is(err, holdfast.ErrUnavailable):
		m.store.WarnAboutState("", "this replica is not listed", err)
	}
	return err
}

func (m *member) latestView() view {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.view
}
