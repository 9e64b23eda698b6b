package sentinel

import (
	"context"
	"errors"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/rediserr"
)

func TestPauseLastsUntilThePromotion(t *testing.T) {
	inGroup(t, func(g *group) {
		g.open("s1")
		before := time.Now()
		g.tryFailover("s3", "a")
		g.wantPaused(true)
		g.announce("s3", "-failover-abort-not-elected", "master m a 1")
		g.announce("s3", tryFailover, "master other x 1")
		g.announce("s3", switchMaster, "other x 1 y 1")
		time.Sleep(3 * time.Second)
		g.wantPaused(true)
		g.promote("s3", "a", "b")
		g.wantMaster("b", 1)
		if g.master.SteadySince(before) {
			g.Error("SteadySince ignores the failover")
		}
	})
}

func TestAnotherMastersFailoverIsIgnored(t *testing.T) {
	inGroup(t, func(g *group) {
		g.open("s1")
		time.Sleep(time.Second)
		before := time.Now()
		g.announce("s1", tryFailover, "master other x 1")
		g.announce("s1", promoted, "slave y:1 y 1 @ other x 1")
		for _, channel := range channels {
			g.announce("s1", channel, "m")
		}
		g.wantMaster("a", 0)
		if !g.master.SteadySince(before) {
			g.Error("SteadySince reports a failover")
		}
	})
}

func TestSentinelThatHasJoinedAnotherGroupIsIgnored(t *testing.T) {
	inGroup(t, func(g *group) {
		g.open("s1")
		g.tryFailover("s3", "x")
		g.wantPaused(false)
		g.promote("s3", "x", "y")
		g.announce("s3", switchMaster, "m x 1 y 1")
		g.wantMaster("a", 0)
	})
}

func TestStrangerAtTheAddressOfASentinelIsIgnored(t *testing.T) {
	inGroup(t, func(g *group) {
		g.open("s1")
		g.change("s3", func(s *fake) { s.id, s.master, s.epoch = "stranger", "x:1", 9 })
		g.restart("s3")
		g.promote("s3", "x", "y")
		g.change("s1", func(s *fake) { s.down = true })
		g.change("s2", func(s *fake) { s.delay = time.Millisecond })
		g.wantMaster("a", 0)
	})
}

func TestAbortEndsThePause(t *testing.T) {
	for _, abort := range []string{abortNoReplica, abortTimeout} {
		inGroup(t, func(g *group) {
			g.open("s1")
			g.tryFailover("s2", "a")
			g.announce("s2", abort, "master m a 1")
			g.wantMaster("a", 0)
		})
	}
}

func TestPromotionIsFollowedAfterTheLimit(t *testing.T) {
	inGroup(t, func(g *group) {
		g.open("s1")
		g.tryFailover("s2", "a")
		time.Sleep(pauseLimit / 2)
		g.tryFailover("s3", "a")
		time.Sleep(pauseLimit / 2)
		g.wantMaster("a", 0)
		time.Sleep(time.Minute) // The lookups meanwhile find the failover still under way.
		g.wantMaster("a", 0)
		g.promote("s2", "a", "b")
		g.wantMaster("b", 1)
	})
}

func TestLateSwitchDoesNotEndTheNextPause(t *testing.T) {
	inGroup(t, func(g *group) {
		g.open("s1")
		g.tryFailover("s1", "a")
		g.promote("s1", "a", "b")
		g.tryFailover("s2", "b")
		g.announce("s1", switchMaster, "m a 1 b 1")
		g.wantPaused(true)
		g.promote("s2", "b", "c")
		g.announce("s3", switchMaster, "m a 1 b 1")
		g.wantMaster("c", 2)
		g.promote("s2", "c", "b") // a failback
		g.wantMaster("b", 3)
	})
}

func TestLateAttemptEndsWithItsOwnSwitch(t *testing.T) {
	inGroup(t, func(g *group) {
		g.open("s1")
		g.promote("s1", "a", "b")
		g.tryFailover("s2", "a")
		g.announce("s2", switchMaster, "m a 1 b 1")
		g.wantMaster("b", 1)
	})
}

func TestSentinelsThatAreBehindAreNotFollowed(t *testing.T) {
	inGroup(t, func(g *group) {
		g.open("s1")
		g.promote("s3", "a", "b") // The others never learn of it.
		for range 3 {
			g.wantMaster("b", 1)
			g.restart("s1")
			time.Sleep(time.Minute)
		}
	})
}

func TestDialPassesASentinelThatIsBehind(t *testing.T) {
	inGroup(t, func(g *group) {
		g.changeAll(func(s *fake) { s.master, s.epoch = "b:1", 1 })
		g.open("s1")
		g.change("s1", func(s *fake) { s.down = true })
		g.change("s2", func(s *fake) { s.master, s.epoch = "a:1", 0 })
		g.change("s3", func(s *fake) { s.delay = time.Millisecond })
		time.Sleep(reportLife)
		g.wantMaster("b", 0)
	})
}

func TestMissedFailoverIsFound(t *testing.T) {
	inGroup(t, func(g *group) {
		g.open("s1")
		g.change("s2", func(s *fake) { s.master, s.epoch = "b:1", 1 })
		g.restart("s2")
		g.wantMaster("b", 1)
		g.change("s2", func(s *fake) { s.master, s.epoch = "c:1", 2 })
		time.Sleep(2 * pollInterval)
		if g.moves.Load() != 2 {
			g.Error("no lookup has found the second failover")
		}
	})
}

func TestDialFollowsSentinelsThatWereReset(t *testing.T) {
	inGroup(t, func(g *group) {
		g.changeAll(func(s *fake) { s.epoch = 7 })
		g.open("s1")
		time.Sleep(reportLife)
		g.changeAll(func(s *fake) { s.master, s.epoch = "b:1", 0 })
		g.wantMaster("b", 1)
	})
}

func TestNewClientWaitsForAFailoverUnderWay(t *testing.T) {
	inGroup(t, func(g *group) {
		g.change("s3", func(s *fake) { s.failingOver, s.delay = true, startLimit/2 })
		g.start("s1")
		g.wantPaused(true)
		time.Sleep(2 * startLimit)
		g.wantPaused(true)
		g.promote("s3", "a", "b")
		g.wantMaster("b", 1)
	})
}

func TestNewClientPrefersTheLatestEpoch(t *testing.T) {
	inGroup(t, func(g *group) {
		g.change("s3", func(s *fake) { s.master, s.epoch, s.delay = "b:1", 1, startLimit/2 })
		g.open("s1")
		g.wantMaster("b", 1)
	})
}

func TestSilentSentinelDelaysOnlyTheStart(t *testing.T) {
	inGroup(t, func(g *group) {
		g.change("s1", func(s *fake) { s.delay = time.Hour })
		start := time.Now()
		g.open("s1", "s2")
		if took := time.Since(start); took != startLimit {
			g.Errorf("the start took %v, want %v", took, startLimit)
		}
		g.tryFailover("s3", "a")
		g.wantPaused(true)
	})
}

func TestDialPassesASentinelThatHasGoneSilent(t *testing.T) {
	inGroup(t, func(g *group) {
		g.open("s1")
		g.change("s1", func(s *fake) { s.delay = time.Hour })
		time.Sleep(reportLife)
		start := time.Now()
		g.wantMaster("a", 0)
		if took := time.Since(start); took >= timeout/2 {
			g.Errorf("the dial took %v, which is its limit", took)
		}
	})
}

func TestSentinelThatRefusesTheChannelsIsRarelyAsked(t *testing.T) {
	inGroup(t, func(g *group) {
		g.changeAll(func(s *fake) { s.refuses, s.failingOver = true, true })
		g.open("s1")
		g.wantMaster("a", 0)
		time.Sleep(refusedDelay - time.Second)
		g.change("s1", func(s *fake) {
			if s.attempts != 1 {
				g.Errorf("%d attempts to subscribe, want 1", s.attempts)
			}
		})
		g.changeAll(func(s *fake) { s.master, s.epoch = "b:1", unknownEpoch })
		g.wantMaster("b", 1)
	})
}

func TestSentinelThatKeepsRefusingTheClientIsRarelyAsked(t *testing.T) {
	inGroup(t, func(g *group) {
		g.change("s2", func(s *fake) { s.failure = &rediserr.TLSError{Err: errors.ErrUnsupported} })
		g.open("s1")
		time.Sleep(time.Hour)
		g.change("s2", func(s *fake) {
			if s.failure = nil; s.attempts > 500 {
				g.Errorf("%d attempts in an hour", s.attempts)
			}
		})
		time.Sleep(2 * pollInterval)
		g.wantSubscriptions("s1", "s2", "s3")
	})
}

func TestEachSentinelHasOneSubscription(t *testing.T) {
	inGroup(t, func(g *group) {
		g.open("name-s1", "name-s2")
		g.wantSubscriptions("s1", "s2", "s3")

		// A sentinel is rebuilt under its name, and its peers find it first.
		g.change("s2", func(s *fake) { s.id = "new" })
		g.announce("s1", newSentinel, "sentinel new s2 1 @ m a 1")
		g.restart("s2")
		g.wantSubscriptions("s1", "s2", "s3")

		g.add("s4")
		g.announce("s1", newSentinel, "sentinel id-s4 s4 1 @ m a 1")
		g.wantSubscriptions("s1", "s2", "s3", "s4")
	})
}

func TestDeadSentinelIsForgottenUntilItReturns(t *testing.T) {
	inGroup(t, func(g *group) {
		g.open("s1")
		g.change("s3", func(s *fake) { s.down = true })
		g.restart("s3")
		time.Sleep(3 * pollInterval)
		g.change("s3", func(s *fake) { s.attempts = 0 })
		time.Sleep(time.Minute)
		g.change("s3", func(s *fake) {
			if s.down = false; s.attempts > 0 {
				g.Errorf("%d further attempts to reach it", s.attempts)
			}
		})
		time.Sleep(2 * pollInterval)
		g.wantSubscriptions("s1", "s2", "s3")
	})
}

func TestAwaitEndsWithItsContextOrWithClose(t *testing.T) {
	inGroup(t, func(g *group) {
		g.open("s1")
		g.tryFailover("s1", "a")
		ctx, cancel := context.WithTimeout(g.Context(), time.Second)
		defer cancel()
		if _, err := g.master.Await(ctx); !errors.Is(err, context.DeadlineExceeded) {
			g.Errorf("Await: %v, want a timeout", err)
		}
		time.AfterFunc(time.Second, g.master.Close)
		if _, err := g.master.Await(context.Background()); err != driver.ErrClosed {
			g.Errorf("Await: %v, want ErrClosed", err)
		}
		synctest.Wait()
		g.wantSubscriptions()
	})
}

func (g *group) wantSubscriptions(want ...string) {
	g.Helper()
	synctest.Wait()
	var got []string
	g.changeAll(func(s *fake) { got = append(got, slices.Repeat([]string{s.host}, len(s.subscribers))...) })
	if slices.Sort(got); !slices.Equal(got, want) {
		g.Errorf("subscribed to %v, want %v", got, want)
	}
}
