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
		running, next Rank
		want          time.Duration
	}{
		"callers with room":           {roomy, Ordinary, Ordinary, 0},
		"callers before a count":      {uncounted, Ordinary, Ordinary, maxPatience},
		"callers on a crowded server": {crowded, Ordinary, Ordinary, never},
		"renewal on a crowded server": {crowded, Ordinary, Urgent, maxPatience},
		"caller behind a poll":        {roomy, Unattended, Ordinary, maxPatience},
		"poll with room":              {roomy, Ordinary, Unattended, maxPatience},
		"poll before a count":         {uncounted, Ordinary, Unattended, never},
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
		g.tryEnter(Ordinary)
		if err := g.enter(ctx, Urgent); err != nil {
			t.Error(err)
		}
	})
}

func TestPollThatFollowsAnotherAtOnceStarvesNobody(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g := &gate{server: fullness{crowded: true}}
		g.tryEnter(Unattended)
		go g.enter(t.Context(), Ordinary)
		synctest.Wait()
		if g.leave(Unattended); g.tryEnter(Unattended) {
			t.Error("the poll has passed the caller")
		}
	})
}

func TestFurtherConnectionsAreClosedAfterTheirUse(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var kept []int
		g := &gate{server: fullness{room: true}, closeIdle: func(keep int) { kept = append(kept, keep) }}
		g.tryEnter(Ordinary)
		g.tryEnter(Ordinary)
		g.leave(Ordinary)
		time.Sleep(2 * wideTime)
		if g.isBusy(); kept != nil {
			t.Error("it has closed connections while the one in use may be dead")
		}
		if g.leave(Ordinary); !slices.Equal(kept, []int{1}) {
			t.Errorf("it has kept %v connections", kept)
		}
	})
}
