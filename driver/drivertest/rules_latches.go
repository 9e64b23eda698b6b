package drivertest

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/holdfast-go/holdfast/driver"
)

var latches = promise{"latches", []rule{
	{"counts", "a latch is set only while it is open, and counts down to zero and no further", latchCounts},
	{"duplicates", "a repeated update changes nothing and returns its first result, also in a later round", latchDuplicates},
	{"too-late", "an update that arrives after its NotAfter is refused", latchTooLate},
	{"wait", "WaitLatch returns once the latch has opened, even if it was set again", latchWait},
	{"wait-ends", "WaitLatch returns ctx's error when that is done, and ErrClosed after Close", latchWaitEnds},
	{"list", "Latches lists the closed latches in order", latchList},
}}

// latcher returns c as a Latcher. It skips the case if the store has no latches of its own.
func (c *client) latcher() driver.Latcher {
	c.e.Helper()
	s, ok := c.Store.(driver.Latcher)
	if !ok || !c.e.profile.Latches {
		c.e.Skip("not applicable: the store has no latches of its own")
	}
	return s
}

func (e *env) newUpdate(name string, op driver.LatchOp, count int64) driver.LatchUpdate {
	return driver.LatchUpdate{Name: name, Op: op, Count: count, ID: 1 + rand.Int64N(1<<53-1), NotAfter: time.Now().Add(e.longTTL)}
}

// checkUpdate sends u, checks its result and the count afterwards, and returns the latch.
func (c *client) checkUpdate(u driver.LatchUpdate, wantBefore, wantAfter int64) driver.Latch {
	c.e.Helper()
	if before, err := c.latcher().UpdateLatch(c.e.ctx, u); before != wantBefore || err != nil {
		c.e.fatalf("UpdateLatch(%+v) returned %d, %v; want %d", u, before, err, wantBefore)
	}
	l, err := c.latcher().Latch(c.e.ctx, u.Name)
	if l.Count != wantAfter || err != nil {
		c.e.fatalf("after %+v, Latch returned %+v, %v; want a count of %d", u, l, err, wantAfter)
	}
	return l
}

func latchCounts(e *env) {
	name, other := e.newName(), e.newClient()
	e.first.checkUpdate(e.newUpdate(name, driver.CountDown, 0), 0, 0)
	first := e.first.checkUpdate(e.newUpdate(name, driver.SetLatch, 2), 0, 2)
	other.checkUpdate(e.newUpdate(name, driver.SetLatch, 5), 2, 2)
	same := other.checkUpdate(e.newUpdate(name, driver.CountDown, 0), 2, 1)
	e.first.checkUpdate(e.newUpdate(name, driver.CountDown, 0), 1, 0)
	e.first.checkUpdate(e.newUpdate(name, driver.CountDown, 0), 0, 0)
	second := other.checkUpdate(e.newUpdate(name, driver.SetLatch, driver.MaxLatchCount), 0, driver.MaxLatchCount)
	other.checkUpdate(e.newUpdate(name, driver.ClearLatch, 0), driver.MaxLatchCount, 0)
	if first.Round == 0 || same.Round != first.Round || second.Round == 0 || second.Round == first.Round {
		e.errorf("Round was %d, %d after a count-down, and %d after the latch was set again", first.Round, same.Round, second.Round)
	}
}

func latchDuplicates(e *env) {
	name := e.newName()
	early, set := e.newUpdate(name, driver.CountDown, 0), e.newUpdate(name, driver.SetLatch, 2)
	refused, down := e.newUpdate(name, driver.SetLatch, 7), e.newUpdate(name, driver.CountDown, 0)
	open := e.newUpdate(name, driver.ClearLatch, 0)
	steps := []struct {
		update        driver.LatchUpdate
		before, after int64
	}{{early, 0, 0}, {set, 0, 2}, {refused, 2, 2}, {down, 2, 1}, {open, 1, 0}, {e.newUpdate(name, driver.SetLatch, 3), 0, 3}}
	for i, step := range steps {
		e.first.checkUpdate(step.update, step.before, step.after)
		for _, earlier := range steps[:i+1] {
			e.first.checkUpdate(earlier.update, earlier.before, step.after)
		}
	}
}

func latchTooLate(e *env) {
	name := e.newName()
	e.first.checkUpdate(e.newUpdate(name, driver.SetLatch, 2), 0, 2)
	late := e.newUpdate(name, driver.CountDown, 0)
	late.NotAfter = time.Now().Add(-e.longTTL)
	if _, err := e.first.latcher().UpdateLatch(e.ctx, late); !errors.Is(err, driver.ErrRefused) && !errors.Is(err, driver.ErrUnavailable) {
		e.errorf("a late update returned %v, want %v or %v", err, driver.ErrRefused, driver.ErrUnavailable)
	}
	e.first.checkUpdate(e.newUpdate(name, driver.CountDown, 0), 2, 1)
}

func latchWait(e *env) {
	name, s := e.newName(), e.newClient().latcher()
	for _, op := range []driver.LatchOp{driver.CountDown, driver.ClearLatch} {
		l := e.first.checkUpdate(e.newUpdate(name, driver.SetLatch, 1), 0, 1)
		wait := func(ctx context.Context) error { return s.WaitLatch(ctx, l) }
		e.checkAwaits(wait, func() { e.first.checkUpdate(e.newUpdate(name, op, 0), 1, 0) }, func() bool {
			now, _ := s.Latch(e.ctx, name)
			return now.Count == 0
		})
		e.checkReturns("WaitLatch on an open latch", e.slack+e.tolerance(), func() error { return wait(e.ctx) })
		e.first.checkUpdate(e.newUpdate(name, driver.SetLatch, 1), 0, 1)
		e.checkReturns("WaitLatch in a later round", e.slack+e.tolerance(), func() error { return wait(e.ctx) })
		e.first.checkUpdate(e.newUpdate(name, op, 0), 1, 0)
	}
}

func latchWaitEnds(e *env) {
	other := e.newClient()
	l, s := e.first.checkUpdate(e.newUpdate(e.newName(), driver.SetLatch, 1), 0, 1), other.latcher()
	e.checkWaitEnds(other, func(ctx context.Context) error { return s.WaitLatch(ctx, l) })
}

func latchList(e *env) {
	writer := e.newClient()
	for i, name := range []string{"c", "b", "a"} {
		writer.checkUpdate(e.newUpdate(name, driver.SetLatch, int64(i+1)), 0, int64(i+1))
	}
	writer.checkUpdate(e.newUpdate("b", driver.ClearLatch, 0), 2, 0)
	writer.close()
	e.checkEventually(func() error {
		all, err := e.first.latcher().Latches(e.ctx)
		want := []driver.Latch{{Name: "a", Count: 3}, {Name: "c", Count: 1}}
		if !slices.EqualFunc(all, want, func(l, w driver.Latch) bool { return l.Name == w.Name && l.Count == w.Count }) {
			return fmt.Errorf("the list is %+v (error: %v), want %+v", all, err, want)
		}
		return nil
	})
}
