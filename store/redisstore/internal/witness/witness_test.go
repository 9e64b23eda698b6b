package witness

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/task"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/serverinfo"
)

var (
	current = serverinfo.Replica{State: "online"}
	hung    = serverinfo.Replica{State: "online", Lag: 2, Behind: 100}
	syncing = serverinfo.Replica{State: "wait_bgsave"}
)

// A group is what a Witness can find out.
type group struct {
	replicas  []serverinfo.Replica
	err       error
	sentinels bool
	requests  int
}

func (g *group) witness() *Witness {
	return New(Config{
		Tasks: task.NewGroup(),
		Replicas: func(context.Context) ([]serverinfo.Replica, error) {
			g.requests++
			return g.replicas, g.err
		},
		Sentinels: func(context.Context) bool { return g.sentinels },
	})
}

// checkLater returns the result of a new check.
func checkLater(t *testing.T, w *Witness) error {
	time.Sleep(validity)
	return w.Begin(t.Context()).Wait(t.Context())
}

func TestAllReplicasOrTheSentinelsAreAWitness(t *testing.T) {
	type step struct {
		replicas  []serverinfo.Replica
		sentinels bool
		want      error
	}
	both := step{replicas: []serverinfo.Replica{current, current}}
	for name, steps := range map[string][]step{
		"hung sentinels":             {both},
		"hung replicas":              {{[]serverinfo.Replica{hung, hung}, true, nil}},
		"no replicas":                {{nil, true, nil}, {nil, false, ErrIsolated}},
		"a replica without its data": {{[]serverinfo.Replica{syncing}, false, ErrIsolated}},
		"cut off with one replica":   {both, {[]serverinfo.Replica{current, hung}, false, ErrIsolated}, {[]serverinfo.Replica{current}, false, ErrIsolated}},
		"new on that side":           {{[]serverinfo.Replica{current, hung}, false, ErrIsolated}},
		"an exempt replica":          {both, {[]serverinfo.Replica{current}, true, nil}, {[]serverinfo.Replica{current}, false, nil}},
	} {
		synctest.Test(t, func(t *testing.T) {
			g := new(group)
			w := g.witness()
			for i, s := range steps {
				g.replicas, g.sentinels = s.replicas, s.sentinels
				if err := checkLater(t, w); err != s.want {
					t.Errorf("%s, step %d: got %v, want %v", name, i, err, s.want)
				}
			}
		})
	}
}

func TestWitnessCountsForASecond(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g := &group{replicas: []serverinfo.Replica{current}}
		w := g.witness()
		w.Observe(g.replicas, time.Now())
		for range 25 {
			if err := w.Begin(t.Context()).Wait(t.Context()); err != nil {
				t.Fatal(err)
			}
			time.Sleep(validity / 10)
		}
		if g.requests != 2 {
			t.Errorf("%d requests in the 2.5 s after a handshake, want 2", g.requests)
		}
	})
}

func TestOnlyAMasterThatKeepsReplyingIsIsolated(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g := &group{replicas: []serverinfo.Replica{{State: "online", Lag: 1, Behind: 1}}}
		w := g.witness()
		if err := checkLater(t, w); err != nil {
			t.Fatal(err)
		}
		wantUntil := time.Now().Add(-2 * time.Second) // the latest acknowledgment may be that old
		g.replicas = nil
		for i, c := range []struct {
			err, want error
			isolated  bool
		}{
			{driver.ErrUnavailable, driver.ErrUnknown, false},
			{driver.ErrUnavailable, driver.ErrUnknown, false},
			{nil, ErrIsolated, false},
			{nil, ErrIsolated, true},
		} {
			g.err = c.err
			err := checkLater(t, w)
			if until, isolated := w.Until(); !errors.Is(err, c.want) || isolated != c.isolated || !until.Equal(wantUntil) {
				t.Errorf("check %d: got %v, %v and %v", i, err, until, isolated)
			}
		}
	})
}
