package api

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/driver/drivertest"
)

const progressTimeout = 5 * time.Second

// lead elects c with a progress timeout.
func (e *env) lead(c *client, o holdfast.ElectionOptions) *holdfast.Lease {
	e.Helper()
	if o.ProgressTimeout == 0 {
		o.ProgressTimeout = progressTimeout
	}
	l, err := c.Election("k", &o).Campaign(e.Context(), "value")
	if err != nil {
		e.Fatal(err)
	}
	e.Cleanup(func() { _ = l.Unlock() })
	return l
}

// progressFor reports progress just in time, for at least d.
func (e *env) progressFor(l *holdfast.Lease, d time.Duration) {
	e.Helper()
	for start := time.Now(); time.Since(start) < d; {
		time.Sleep(progressTimeout - time.Nanosecond)
		if err := l.Progress(); err != nil {
			e.Fatalf("after %v: %v", time.Since(start), err)
		}
	}
}

func TestLeaderWithoutProgressStepsDown(t *testing.T) {
	inBubble(t, func(e *env) {
		a := e.open(nil)
		l := e.lead(a, holdfast.ElectionOptions{})
		e.progressFor(l, 5*time.Minute)
		last := time.Now()
		<-l.Context().Done()
		if got := time.Since(last); got != progressTimeout {
			t.Errorf("the lease ended %v after the last progress, want %v", got, progressTimeout)
		}
		e.wantErr(context.Cause(l.Context()), holdfast.ErrNoProgress)
		synctest.Wait()
		if lost := a.events.of(holdfast.Lost); len(lost) != 1 || !errors.Is(lost[0].Err, holdfast.ErrNoProgress) {
			t.Errorf("got the losses %v, want one without progress", lost)
		}
		e.wantErr(errorOf(a.Election("k", nil).Leader(e.Context())), holdfast.ErrNotHeld)
		if e.free("k") {
			t.Error("the lock is free although the leader may still work")
		}
		e.noErr(l.Unlock())
		if !e.free("k") {
			t.Error("the lock is held after its release")
		}
	})
}

func TestLateProgressRevivesNothing(t *testing.T) {
	inBubble(t, func(e *env) {
		a := e.open(nil)
		l := e.lead(a, holdfast.ElectionOptions{})
		time.Sleep(progressTimeout)
		for range 25 {
			err := l.Progress()
			e.wantErr(err, holdfast.ErrNoProgress)
			if errors.Is(err, holdfast.ErrUnavailable) {
				t.Fatalf("%v looks like an outage", err)
			}
			time.Sleep(time.Second)
		}
		if renewals := a.calls(drivertest.Renew); len(renewals) > 0 || !e.free("k") {
			t.Errorf("got %d renewals, want none and an expired lock", len(renewals))
		}
	})
}

func TestProgressSendsNothingAndAllocatesNothing(t *testing.T) {
	inBubble(t, func(e *env) {
		a := e.open(nil)
		l := e.lead(a, holdfast.ElectionOptions{})
		synctest.Wait()
		before := len(a.net.Calls())
		allocations := testing.AllocsPerRun(1000, func() { _ = l.Progress() })
		synctest.Wait()
		if requests := len(a.net.Calls()) - before; requests > 0 || allocations > 0 {
			t.Errorf("got %d requests and %v allocations, want none", requests, allocations)
		}
	})
}

func TestLeaderWithProgressSurvivesAnOutage(t *testing.T) {
	inBubble(t, func(e *env) {
		a := e.open(nil)
		l := e.lead(a, holdfast.ElectionOptions{TTL: 80 * time.Second})
		e.progressFor(l, 20*time.Second)
		a.net.Partition(nil)
		e.progressFor(l, 33*time.Second)
		a.net.Heal()
		e.progressFor(l, 5*time.Minute)
	})
}

func TestProgressOutlastsNeitherMaxHoldNorALoss(t *testing.T) {
	inBubble(t, func(e *env) {
		l := e.lead(e.open(nil), holdfast.ElectionOptions{MaxHold: progressTimeout + time.Second})
		e.progressFor(l, time.Second)
		<-l.Context().Done()
		e.wantErr(l.Progress(), holdfast.ErrMaxHold)
	})
	inBubble(t, func(e *env) {
		a := e.open(nil)
		l := e.lead(a, holdfast.ElectionOptions{ProgressTimeout: time.Hour})
		a.net.Partition(nil)
		defer a.net.Heal()
		<-l.Context().Done()
		e.wantErr(l.Progress(), holdfast.ErrLost)
	})
}

func TestSuspendCountsAgainstProgress(t *testing.T) {
	onMachine(t, 0, func(e *env, _ *client, m *machine) {
		store := e.srv.Store()
		remote := struct {
			withProfile
			driver.ValueStore
		}{withProfile{store, func(p *driver.Profile) { p.Clock = driver.WallClock }}, store.(driver.ValueStore)}
		l := e.lead(e.openOn(remote, nil), holdfast.ElectionOptions{})
		m.suspend(progressTimeout)
		e.wantErr(l.Progress(), holdfast.ErrNoProgress)
	})
}

func TestProgressTimeoutCountsFromTheEndOfTheCampaign(t *testing.T) {
	inBubble(t, func(e *env) {
		earlier := e.lock(e.open(nil), "k", nil)
		time.AfterFunc(time.Minute, func() { _ = earlier.Unlock() })
		l := e.lead(e.open(nil), holdfast.ElectionOptions{})
		if got := time.Until(l.Deadline()); got != progressTimeout {
			t.Errorf("the lease has %v left, want %v", got, progressTimeout)
		}
	})
}

func TestStandbyReplacesALeaderThatCampaignsAgainAfterAStall(t *testing.T) {
	inBubble(t, func(e *env) {
		election := e.open(nil).Election("k", &holdfast.ElectionOptions{ProgressTimeout: progressTimeout, Wait: time.Minute})
		terms := 0
		stall := func(ctx context.Context, _ *holdfast.Lease) error {
			if terms++; terms == 1 {
				standby := e.open(nil)
				go func() { _, _ = standby.Election("k", nil).Campaign(e.Context(), "standby") }()
			}
			<-ctx.Done()
			return ctx.Err()
		}
		e.wantErr(election.Do(e.Context(), "", stall), holdfast.ErrNoProgress)
		e.wantErr(election.Do(e.Context(), "", stall), holdfast.ErrHeld)
	})
}

func TestNegativeProgressTimeoutIsRefused(t *testing.T) {
	inBubble(t, func(e *env) {
		election := e.open(nil).Election("k", &holdfast.ElectionOptions{ProgressTimeout: -1})
		e.wantErr(errorOf(election.Campaign(e.Context(), "")), holdfast.ErrInvalid)
	})
}

// Without a queue in the store, a standby needs time to find the lock free.
func TestStalledLeaderPausesBeforeItsNextCampaign(t *testing.T) {
	for _, hang := range []time.Duration{progressTimeout, 28 * time.Second} { // The second is past the deadline.
		inBubble(t, func(e *env) {
			a := e.open(nil)
			l := e.lead(a, holdfast.ElectionOptions{})
			time.Sleep(hang)
			_ = l.Unlock()
			released := time.Now()
			e.lead(a, holdfast.ElectionOptions{})
			if got := time.Since(released); got != time.Second {
				t.Errorf("after a hang of %v, it led again %v after its release, want 1s", hang, got)
			}
		})
	}
}

func TestPauseAfterAStallDoesNotFailAShortWait(t *testing.T) {
	inBubble(t, func(e *env) {
		a := e.open(nil)
		l := e.lead(a, holdfast.ElectionOptions{})
		time.Sleep(progressTimeout)
		e.noErr(l.Unlock())
		e.lead(a, holdfast.ElectionOptions{Wait: time.Millisecond})
	})
}
