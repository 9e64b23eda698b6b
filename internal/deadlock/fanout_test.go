package deadlock_test

import (
	"bytes"
	"context"
	"fmt"
	"log"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
)

// fanOut acquires outer now, and after a second starts n calls for inner and waits for them.
func (e *env) fanOut(outer lock, n int, inner lock) {
	e.nest(outer, time.Second, func(ctx context.Context, _ work) error {
		var children sync.WaitGroup
		for range n {
			children.Go(func() { inner(ctx, noop) })
		}
		children.Wait()
		return nil
	})
}

func TestEveryCallOfAWideFanOutIsToldOnce(t *testing.T) {
	for _, tc := range []struct {
		clients, holders, links int
		label                   string
	}{
		{1, 10, 20, ""},
		{5, 5, 2, ""},
		{1, 150, 2, strings.Repeat("x", 200)}, // The record is full before it has 100 waits.
		{2, 300, 1, ""},
	} {
		t.Run(fmt.Sprint(tc.clients, tc.holders, tc.links), func(t *testing.T) {
			inBubble(t, func(e *env) {
				for range tc.clients {
					walk := e.open(tc.label, report).permits("walk", 1, tc.holders)
					for range tc.holders / tc.clients {
						e.fanOut(walk, tc.links, walk)
					}
				}
				found, events, errs := e.outcome(2 * detection)
				if want := tc.holders * tc.links; len(found) != 1 || len(events) != want || len(errs) != 0 {
					t.Errorf("got %d deadlocks, %d events and errors %v, want one deadlock and %d events", len(found), len(events), errs, want)
				}
			})
		})
	}
}

func TestManyHoldersThatLeaveAPermitAreNoDeadlock(t *testing.T) {
	inBubble(t, func(e *env) {
		const limit = 150
		c := e.open("", brk)
		walk := c.permits("walk", 1, limit)
		e.hold(walk) // Its release would end all waits.
		e.hold(c.mutex("busy"))
		for range limit - 1 { // Each permit is held by calls for two locks.
			e.nest(walk, time.Second, func(ctx context.Context, _ work) error {
				e.calls.Go(func() { c.mutex("busy")(ctx, noop) })
				return walk(ctx, noop)
			})
		}
		if found, events, errs := e.outcome(detection); len(found)+len(events)+len(errs) != 0 {
			t.Errorf("got %d deadlocks, %d events and errors %v, want none", len(found), len(events), errs)
		}
	})
}

func TestManyHoldersDoNotHideTheRestOfTheirCycle(t *testing.T) {
	inBubble(t, func(e *env) {
		const limit = 150
		c := e.open("", report)
		pool := c.permits("pool", 1, limit)
		e.nest(c.mutex("index"), 2*time.Second, pool)
		for i := range limit {
			e.nest(c.mutex(fmt.Sprint("page", i)), 0, func(ctx context.Context, _ work) error {
				return pool(ctx, func(ctx context.Context, _ *holdfast.Lease) error { return c.mutex("index")(ctx, noop) })
			})
		}
		found, events, _ := e.outcome(2 * detection)
		if got, want := summary(found), " index>pool,  pool>index"; got != want || len(events) != limit+1 {
			t.Errorf("deadlocks = %q with %d events, want %q", got, len(events), want)
		}
	})
}

func TestClientWithoutAnObserverLogsItsDeadlockOnce(t *testing.T) {
	for name, tc := range map[string]struct {
		options *holdfast.Options
		lines   int
	}{
		"defaults":       {nil, 1},
		"an observer":    {&holdfast.Options{Observer: func(context.Context, holdfast.Event) {}}, 0},
		"BreakDeadlocks": {&holdfast.Options{Deadlocks: brk}, 0},
	} {
		var logged bytes.Buffer
		previous := log.Writer()
		log.SetOutput(&logged)
		inBubble(t, func(e *env) {
			locks, err := holdfast.New(e.server.Store(), tc.options)
			if err != nil {
				t.Fatal(err)
			}
			c := &client{Client: locks}
			e.clients = append(e.clients, c)
			for range 3 {
				e.fanOut(c.permits("walk", 1, 3), 3, c.permits("walk", 1, 3))
			}
			time.Sleep(5 * time.Minute)
		})
		log.SetOutput(previous)
		if got := logged.String(); strings.Count(got, "\n") != tc.lines || strings.Count(got, `holds "walk" and waits for "walk"`) != tc.lines {
			t.Errorf("%s: logged %q, want %d reports", name, got, tc.lines)
		}
	}
}
