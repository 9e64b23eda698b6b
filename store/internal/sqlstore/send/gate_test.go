package send

import (
	"context"
	"slices"
	"testing"
	"testing/synctest"
	"time"
)

type fullness struct{ room, crowded bool }

func (f fullness) HasRoom() bool   { return f.room }
func (f fullness) IsCrowded() bool { return f.crowded }

func TestWhenAStatementGetsASecondConnection(t *testing.T) {
	const never = time.Minute
	roomy, uncounted, crowded := fullness{room: true}, fullness{}, fullness{crowded: true}
	for name, c := range map[string]struct {
		server        fullness
		running, next rank
		want          time.Duration
	}{
		"callers with room":           {roomy, ordinary, ordinary, 0},
		"callers before a count":      {uncounted, ordinary, ordinary, maxPatience},
		"callers on a crowded server": {crowded, ordinary, ordinary, never},
		"renewal on a crowded server": {crowded, ordinary, urgent, maxPatience},
		"caller behind a poll":        {roomy, background, ordinary, maxPatience},
		"poll with room":              {roomy, ordinary, background, maxPatience},
		"poll before a count":         {uncounted, ordinary, background, never},
	} {
		synctest.Test(t, func(t *testing.T) {
			g, start := &gate{server: c.server, closeIdle: func(int) {}}, time.Now()
			ctx, cancel := context.WithTimeout(t.Context(), never)
			defer cancel()
			g.tryEnter(c.running)
			if err := g.enter(ctx, c.next); time.Since(start) != c.want || (err != nil) != (c.want == never) {
				t.Errorf("%s: enter returned %v after %v, want %v", name, err, time.Since(start), c.want)
			}
		})
	}
}

func TestRenewalOfAShortTTLDoesNotSpendItAtTheGate(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g := &gate{server: fullness{crowded: true}, closeIdle: func(int) {}}
		ctx, cancel := context.WithTimeout(t.Context(), maxPatience/2)
		defer cancel()
		g.tryEnter(ordinary)
		if err := g.enter(ctx, urgent); err != nil {
			t.Error(err)
		}
	})
}

func TestPollThatFollowsAnotherAtOnceStarvesNobody(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g := &gate{server: fullness{crowded: true}}
		g.tryEnter(background)
		go g.enter(t.Context(), ordinary)
		synctest.Wait()
		if g.leave(background); g.tryEnter(background) {
			t.Error("the poll has passed the caller")
		}
	})
}

func TestFurtherConnectionsAreClosedAfterTheirUse(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var kept []int
		g := &gate{server: fullness{room: true}, closeIdle: func(keep int) { kept = append(kept, keep) }}
		g.tryEnter(ordinary)
		g.tryEnter(ordinary)
		g.leave(ordinary)
		time.Sleep(2 * wideTime)
		if g.isBusy(); kept != nil {
			t.Error("it has closed connections while the one in use may be dead")
		}
		if g.leave(ordinary); !slices.Equal(kept, []int{1}) {
			t.Errorf("it has kept %v connections", kept)
		}
	})
}
