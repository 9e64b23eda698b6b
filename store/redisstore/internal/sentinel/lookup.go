package sentinel

import (
	"context"
	"errors"
	"time"

	"github.com/holdfast-go/holdfast/internal/task"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/rediserr"
)

// pollInterval is the time between two lookups that no dial has asked for. They find sentinels
// that have returned, and failovers whose announcements were missed.
const pollInterval = 10 * time.Second

// lookUpForDial asks the sentinels for the master, unless its address has just been learned.
func (m *Master) lookUpForDial(ctx context.Context) error {
	if m.isFresh() {
		return nil
	}
	if !m.InUse() {
		return m.lookUp(ctx, true)
	}
	// Another connection to the same server adds no risk, so hung sentinels must not prevent it.
	ctx, cancel := context.WithTimeout(ctx, startLimit)
	defer cancel()
	_ = m.lookUp(ctx, true)
	return nil
}

func (m *Master) isFresh() bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	return time.Now().Before(m.freshUntil)
}

func (m *Master) poll() {
	ctx := m.tasks.Context()
	for m.tasks.Sleep(ctx, task.Jitter(pollInterval)) == nil {
		_ = m.lookUp(ctx, false) // the next one retries
	}
}

// lookUp asks the preferred sentinel, or all if that fails.
func (m *Master) lookUp(ctx context.Context, forDial bool) error {
	ctx, leave, err := m.tasks.Enter(ctx)
	if err != nil {
		return err
	}
	defer leave()
	select {
	case m.lookingUp <- struct{}{}:
		defer func() { <-m.lookingUp }()
	case <-ctx.Done():
		return rediserr.NoSentinel(ctx.Err())
	}
	if forDial && m.isFresh() {
		return nil
	}
	m.mu.Lock()
	moves, preferred, epoch := m.moves, m.preferred, m.epoch
	all := m.askableLocked()
	m.mu.Unlock()

	r, err := m.askPreferred(ctx, preferred)
	if err != nil {
		r, err = m.askAll(ctx, all, epoch)
	}

	m.mu.Lock()
	defer m.mu.Unlock()
	if m.moves != moves { // An announcement has overtaken the reply.
		return nil
	}
	if err != nil {
		return err
	}
	sentinel := m.asker.Addr()
	m.applyReportLocked(sentinel, r, forDial)
	if r.Master == m.addr {
		m.preferred = sentinel
		m.setPeersLocked(sentinel, r)
		m.discoverLocked()
	}
	return nil
}

// askableLocked returns the addresses of the sentinels that belong to the group.
func (m *Master) askableLocked() (addrs []string) {
	for _, s := range m.members {
		if s.mayBeAsked() {
			addrs = append(addrs, s.addr)
		}
	}
	return addrs
}

func (m *Master) askPreferred(ctx context.Context, addr string) (Report, error) {
	if addr == "" {
		return Report{}, errors.New("no sentinel has reported yet")
	}
	if m.asker == nil || m.asker.Addr() != addr {
		m.setAsker(m.config.Connect(addr))
	}
	// A long dial_timeout must not keep a dial from the other sentinels.
	ctx, cancel := context.WithTimeout(ctx, m.config.Timeout/4)
	defer cancel()
	return m.asker.Ask(ctx)
}

// An answer is the result of a client's Ask.
type answer struct {
	client Client
	report Report
	err    error
}

// askAll returns the first report that is not behind the given epoch, or else any, and keeps the
// connection to its sentinel.
func (m *Master) askAll(ctx context.Context, addrs []string, epoch int64) (chosen Report, err error) {
	m.setAsker(nil)
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	answers := make(chan answer)
	for _, addr := range addrs {
		go func() {
			c := m.config.Connect(addr)
			r, err := c.Ask(ctx)
			answers <- answer{c, r, err}
		}()
	}
	var errs []error
	for range addrs {
		a := <-answers
		better := m.asker == nil || a.report.Epoch > chosen.Epoch
		if a.err != nil || !better {
			errs = append(errs, a.err)
			a.client.Close()
			continue
		}
		chosen = a.report
		m.setAsker(a.client)
		if chosen.Epoch >= epoch {
			cancel()
		}
	}
	if m.asker == nil {
		return Report{}, rediserr.NoSentinel(errs...)
	}
	return chosen, nil
}

func (m *Master) setAsker(c Client) {
	if m.asker != nil {
		m.asker.Close()
	}
	m.asker = c
}
