package roster

import (
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/crontab"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/output"
	"github.com/holdfast-go/holdfast/internal/backoff"
	"github.com/holdfast-go/holdfast/internal/record"
	"github.com/holdfast-go/holdfast/internal/task"
)

const (
	// checkInterval is the pause between two runs of an editCheck.
	checkInterval = time.Second

	// firstCheckLimit is how long a store that does not answer may delay a start, or a signal.
	firstCheckLimit = 2 * time.Second
)

// errOvertaken means that another replica has loaded a file since the last check.
var errOvertaken = errors.New("the group has changed")

// Admit checks that a file has no [Edit] of a job that another live replica runs. The channel gets nil,
// an [*EditError] or the error of ctx. Admit waits briefly for that. Calls must not be concurrent, and
// one for a reload must have its result before the next.
//
// The result can take long. For example, a killed replica with the old line stays on record, and only
// its silence shows that it is dead. A starting daemon would miss the ticks of its other jobs meanwhile,
// so it may load the file before the result. The replica then stays off the record, and [Member.Holds]
// names the jobs that must wait. If the operator reloads in that time, that call gets nil, and the first
// call's result is about the new file.
func (m *Member) Admit(ctx context.Context, file []*crontab.Job) <-chan error {
	c, result := m.newEditCheck(), make(chan error, 1)
	if m.gate.replace(file) || len(c.added(file)) == 0 {
		result <- nil
		return result
	}
	once := func() error { return m.admitReload(ctx, c, file) }
	if c.inUse == nil {
		m.gate.close(file)
		once = func() error { return m.admitStart(ctx, c) }
	}
	checked := make(chan struct{})
	go func() {
		notify := sync.OnceFunc(func() { close(checked) })
		defer notify()
		result <- untilDecided(ctx, once, notify)
	}()
	task.AwaitBriefly(context.Background(), checked, firstCheckLimit)
	return result
}

// errUndecided means that an editCheck must run again.
var errUndecided = errors.New("some job is in doubt")

// untilDecided repeats check until that admits or refuses the file. It calls pausing before each pause.
func untilDecided(ctx context.Context, check func() error, pausing func()) error {
	for ctx.Err() == nil {
		err := check()
		if _, refused := errors.AsType[*EditError](err); refused || err == nil {
			return err
		}
		if err != errOvertaken {
			pausing()
			backoff.Sleep(ctx, checkInterval)
		}
	}
	return ctx.Err()
}

// admitStart is one check of the file with which the daemon starts.
func (m *Member) admitStart(ctx context.Context, c *editCheck) error {
	file, version := m.gate.subject()
	f, err := c.run(ctx, file, c.added(file))
	if err != nil {
		return err
	}
	if len(f.doubted) > 0 {
		m.gate.holdOnly(version, f.doubted)
		return errUndecided
	}
	// Suppose that the old replica ran the tick of 03:00 under the old name, and then stopped. This one
	// has kept that tick waiting under the new name, and would now run it a second time.
	ran := map[string]time.Time{}
	for name, old := range c.replaced {
		r, err := m.config.Store.Ticks(ctx, old)
		if err := outageOf(ctx, err); err != nil {
			return err
		}
		// If the old replica's clock was a year ahead, its tick would stop the job for that year.
		if tick := r.LastRun.Tick; !tick.After(m.config.Now().Add(time.Minute)) {
			ran[name] = tick
		}
	}
	if err := m.announce(ctx, file, f); err != nil {
		return err
	}
	if !m.gate.open(version, ran) {
		return errOvertaken
	}
	return nil
}

// admitReload is one check of a new file. The daemon runs the old file until that is admitted.
func (m *Member) admitReload(ctx context.Context, c *editCheck, file []*crontab.Job) error {
	f, err := c.run(ctx, file, c.added(file))
	if err == nil && len(f.doubted) > 0 {
		return errUndecided
	}
	if err == nil {
		err = m.announce(ctx, file, f)
	}
	switch {
	case err == nil || ctx.Err() != nil || outageOf(ctx, err) == nil:
		return err
	case !c.editsOwnJob(file):
		// The store is down, so the other replicas are unknown. They most likely have this one's old
		// file, and the new file edits no line of that.
		return nil
	case !c.loggedOutage:
		c.loggedOutage = true
		m.config.Log(output.Event{Event: "checking", Message: "a line without a name may have been edited, so the reload waits for the store"})
	}
	return err
}

// announce puts the file on record. Two replicas may start at the same moment, one with the old line
// and one with the new, and each check would find nobody. So the write fails with errOvertaken if the
// group has another file that the check has not seen. The later replica then checks again, and finds
// the earlier one.
func (m *Member) announce(ctx context.Context, file []*crontab.Job, f finding) error {
	next := &table{Digest: crontab.Digest(file), Jobs: len(file)}
	for _, job := range file {
		if !job.Each {
			next.Shared = append(next.Shared, Job{Job: job})
		}
	}
	isNews := func(r record.Replica) bool {
		differs := r.ID != m.id && r.Crontab != next.Digest
		return differs && !slices.Contains(f.replicas, keyOf(r))
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	overtaken := false
	err := m.config.Store.UpdateGroup(ctx, m.config.Group, func(g *record.GroupState, now time.Time) bool {
		overtaken = slices.ContainsFunc(g.Replicas, isNews)
		return !overtaken && g.Beat(m.entry(next, false), now)
	})
	switch {
	case err != nil:
		return outageOf(ctx, err)
	case overtaken:
		return errOvertaken
	case !m.gate.isClosed():
		m.announced.Store(next)
	}
	return nil
}

// CheckManual returns an [*EditError] if a manual run of the job might overlap a replica's run of its
// earlier line. It leaves an outage for the run to report.
func (m *Member) CheckManual(ctx context.Context, file []*crontab.Job, job *crontab.Job) error {
	c := m.newEditCheck()
	added := c.added([]*crontab.Job{job})
	if len(added) == 0 {
		return nil
	}
	return untilDecided(ctx, func() error {
		f, err := c.run(ctx, file, added)
		if _, refused := errors.AsType[*EditError](err); refused || ctx.Err() != nil {
			return err
		}
		if len(f.doubted) > 0 {
			return errUndecided
		}
		return nil
	}, func() {})
}
