package drillcmd

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/driver/drivertest"
	"github.com/holdfast-go/holdfast/internal/clock"
	"github.com/holdfast-go/holdfast/internal/lockerr"
	"github.com/holdfast-go/holdfast/store/memstore"
	"github.com/holdfast-go/holdfast/store/quorum"
)

var outages = map[string]error{"refused": driver.ErrUnavailable, "silent": nil}

func TestDrillWithoutAnInterruptionCannotTellAndLeavesNoLock(t *testing.T) {
	inSite(t, func(s *site) {
		o := s.drill(defaultTTL, func() { time.Sleep(time.Minute) })
		o.want(holdfast.Unchecked, "longest pause none", "cannot tell whether anything was tested")
		if len(o.events) > 0 {
			s.Errorf("events: %+v", o.events)
		}
		c, _ := s.dial(s.Context(), holdfast.Options{})
		defer c.Close(s.Context())
		if left, err := c.Holders(s.Context()); len(left) > 0 || err != nil {
			s.Errorf("left %+v, %v", left, err)
		}
	})
}

func TestBriefOutageIsMeasuredAndCostsNothing(t *testing.T) {
	for name, err := range outages {
		t.Run(name, func(t *testing.T) {
			inSite(t, func(s *site) {
				o := s.drill(defaultTTL, func() { s.outage(err, 6*time.Second) })
				o.want(holdfast.Fine, "only of this run")
				// A request that was sent into the silence may time out after it.
				if o.interruptions != 1 || o.longestPause < 5500*time.Millisecond || o.longestPause > 9*time.Second {
					s.Errorf("%d interruptions, of up to %v; want one of about 6s", o.interruptions, o.longestPause)
				}
				if o.count("interrupted") != 1 || o.count("recovered") != 1 {
					s.Errorf("events: %+v", o.events)
				}
			})
		})
	}
}

func TestAdvisedTTLOutlastsTheOutageThatLostLeases(t *testing.T) {
	for name, err := range outages {
		t.Run(name, func(t *testing.T) {
			var advised time.Duration
			inSite(t, func(s *site) {
				o := s.drill(defaultTTL, func() { s.outage(err, 33*time.Second) })
				advised = o.neededTTL()
				o.want(holdfast.Warning, "Try that with --ttl "+seconds(advised))
				if o.expired < len(slotTags) || o.erased > 0 || o.stranded > 0 {
					s.Errorf("want only expired leases, got %+v", o.tally)
				}
			})
			inSite(t, func(s *site) {
				s.drill(advised, func() { s.outage(err, 33*time.Second) }).want(holdfast.Fine)
			})
		})
	}
}

// The first leases begin together. If they also renewed together, luck would decide the result.
func TestOutageOfTwoThirdsOfTheTTLLosesLeasesAtAnyMoment(t *testing.T) {
	for delay := time.Duration(0); delay < 10*time.Second; delay += 2 * time.Second {
		inSite(t, func(s *site) {
			s.drill(defaultTTL, func() { time.Sleep(delay); s.outage(driver.ErrUnavailable, 21*time.Second) }).want(holdfast.Warning)
		})
	}
}

func TestErasedStoreGivesSecondHolders(t *testing.T) {
	inSite(t, func(s *site) {
		o := s.drill(defaultTTL, func() { s.server.Forget(); time.Sleep(15 * time.Second) })
		o.want(holdfast.Critical, "forgot locks", "A longer TTL does not help")
		if o.secondHolders == 0 || o.erased == 0 || o.stranded > 0 {
			s.Errorf("got %+v and the events %+v", o.tally, o.events)
		}
	})
}

func TestOnlyNewClientsReachASecondMaster(t *testing.T) {
	inSite(t, func(s *site) {
		other := memstore.NewServer()
		o := s.drill(defaultTTL, func() {
			s.route(other.Store)
			time.Sleep(3 * time.Second)
			s.route(s.server.Store)
		})
		o.want(holdfast.Critical, "two masters")
		if o.secondHolders < len(slotTags) || o.lost() > 0 {
			s.Errorf("got %+v", o.tally)
		}
	})
}

// rewound lowers the tokens of a store.
type rewound struct {
	driver.Store
	by *atomic.Int64
}

func (r rewound) Try(ctx context.Context, req driver.Request) (driver.Grant, error) {
	g, err := r.Store.Try(ctx, req)
	if strings.HasSuffix(req.Name, ":26") {
		shift := 1000 - r.by.Load()
		g.First, g.Last = g.First+shift, g.Last+shift
	}
	return g, err
}

func TestTokenThatGoesBackIsOneFinding(t *testing.T) {
	inSite(t, func(s *site) {
		var by atomic.Int64
		s.route(func() driver.Store { return rewound{s.server.Store(), &by} })
		o := s.drill(defaultTTL, func() { by.Store(500); time.Sleep(10 * time.Second) })
		o.want(holdfast.Critical, "tokens gone back 1 ", "raise the epoch")
	})
}

// repeating gives each new client the same token for the name that it visits.
type repeating struct{ driver.Store }

func (r repeating) Try(ctx context.Context, req driver.Request) (driver.Grant, error) {
	g, err := r.Store.Try(ctx, req)
	if strings.HasSuffix(req.Name, ":26") {
		g.First, g.Last = 7, 7
	}
	return g, err
}

func TestRepeatedTokenIsAFinding(t *testing.T) {
	inSite(t, func(s *site) {
		s.route(func() driver.Store { return repeating{s.server.Store()} })
		s.drill(defaultTTL, func() {}).want(holdfast.Critical, "second holders 0", "raise the epoch")
	})
}

// forgetful confirms a release that it has not made, as a lagging replica appears to.
type forgetful struct {
	*drivertest.Faulty
	forget *atomic.Bool
}

func (f forgetful) Release(ctx context.Context, h driver.Hold) (driver.Released, error) {
	if h.Name == "drill:3" && f.forget.CompareAndSwap(true, false) {
		return driver.Released{}, nil
	}
	return f.Faulty.Release(ctx, h)
}

func TestLostReleaseStrandsALockForItsTTL(t *testing.T) {
	inSite(t, func(s *site) {
		var forget atomic.Bool
		s.route(func() driver.Store { return forgetful{drivertest.NewFaulty(s.server.Store()), &forget} })
		o := s.drill(defaultTTL, func() { forget.Store(true); time.Sleep(40 * time.Second) })
		o.want(holdfast.Warning, "locks stranded 1, for 30s", "unlock --now")

		o = s.drill(defaultTTL, func() { forget.Store(true); time.Sleep(10 * time.Second) })
		o.want(holdfast.Warning, "locks stranded 1, for at least", "drill:*, may stay")
	})
}

func TestGrantThatIsOnItsWayIsNotStranded(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l, p := newLedger(), newPlan("memory", "drill", defaultTTL)
		l.open(p)
		for !l.mayBeStranded(p.busy) {
			time.Sleep(tick)
		}
		for _, fingerprint := range []string{"first", "", "second", "third"} {
			l.noteHold(p.busy, fingerprint)
		}
		if n := l.counts().stranded; n != 0 {
			t.Fatalf("%d locks are stranded, although no hold was seen twice", n)
		}
		l.noteHold(p.busy, "third")
		if n := l.counts().stranded; n != 1 {
			t.Errorf("%d locks are stranded after a hold was seen twice, want 1", n)
		}
	})
}

func TestStoreThatDoesNotRecoverIsAFindingWithoutATTL(t *testing.T) {
	inSite(t, func(s *site) {
		o := s.drill(5*time.Minute, func() { s.cut(driver.ErrUnavailable); time.Sleep(5 * time.Second) })
		o.want(holdfast.Warning, "longest pause at least", "had not recovered")
		if o.neededTTL() != 0 {
			s.Errorf("it advises a TTL of %v", o.neededTTL())
		}
	})
}

// Such clients fail only at their timeout, so most moments have no recent failure.
func TestStoreOnWhichOnlyNewClientsHangHasNotRecovered(t *testing.T) {
	for name, hang := range map[string]func(*site){
		"connecting": func(s *site) { s.delayConnecting(5*time.Second, driver.ErrUnavailable) },
		"locking": func(s *site) {
			s.route(func() driver.Store {
				link := drivertest.NewFaulty(s.server.Store())
				link.Partition(nil)
				return link
			})
		},
	} {
		t.Run(name, func(t *testing.T) {
			for length := 8 * time.Second; length < 20*time.Second; length += 2500 * time.Millisecond {
				inSite(t, func(s *site) {
					o := s.drill(defaultTTL, func() { hang(s); time.Sleep(length) })
					o.want(holdfast.Warning, "had not recovered")
					o.wantNo("needs a TTL")
				})
			}
		})
	}
}

func TestEndWaitsForOneConnectionThatHangs(t *testing.T) {
	for range 10 { // Only half of the visits connect twice.
		inSite(t, func(s *site) {
			w := s.start(defaultTTL)
			s.delayConnecting(5*time.Second, driver.ErrUnavailable)
			time.Sleep(1500 * time.Millisecond)
			began := time.Now()
			if w.finish(); time.Since(began) > 5*time.Second {
				s.Errorf("the end took %v", time.Since(began))
			}
		})
	}
}

func TestSlowConnectionAtAForcedEndIsNoFinding(t *testing.T) {
	for _, err := range []error{nil, driver.ErrQuarantine} {
		inSite(t, func(s *site) {
			w := s.start(defaultTTL)
			s.delayConnecting(10*time.Second, err)
			s.outage(driver.ErrUnavailable, 2*time.Second)
			time.Sleep(3 * time.Second)
			w.ledger.noteEnd()
			r, _ := w.finish()
			outcome{t: t, result: r}.want(holdfast.Unchecked)
		})
	}
}

func TestWaitForTheLastRequestsDoesNotReplaceTheLastChecks(t *testing.T) {
	inSite(t, func(s *site) {
		w := s.start(defaultTTL)
		s.outage(driver.ErrUnavailable, 2*time.Second)
		time.Sleep(3 * time.Second)
		s.delayConnecting(10*time.Second, nil)
		time.Sleep(1500 * time.Millisecond)
		w.ledger.noteEnd()
		r, _ := w.finish()
		outcome{t: t, result: r}.want(holdfast.Unchecked, "ended too soon")
	})
}

func TestInterruptionAfterTheEndIsNoFinding(t *testing.T) {
	inSite(t, func(s *site) {
		o := s.drill(defaultTTL, func() {
			s.outage(driver.ErrUnavailable, time.Second)
			time.Sleep(3 * time.Second)
			time.AfterFunc(time.Second, func() { s.cut(driver.ErrUnavailable) })
		})
		o.want(holdfast.Unchecked, "ended too soon")
	})
}

func newQuorum(s *site, maxTTL time.Duration) []*memstore.Server {
	nodes := []*memstore.Server{memstore.NewServer(), memstore.NewServer(), memstore.NewServer()}
	s.route(func() driver.Store {
		q, err := quorum.NewStore([]driver.Store{nodes[0].Store(), nodes[1].Store(), nodes[2].Store()}, &quorum.Options{MaxTTL: maxTTL})
		if err != nil {
			s.Error(err)
		}
		return q
	})
	return nodes
}

func TestQuarantineIsNoPauseAndStrandsNothing(t *testing.T) {
	inSite(t, func(s *site) {
		nodes := newQuorum(s, time.Minute)
		o := s.drill(defaultTTL, func() {
			heal := s.cut(driver.ErrUnavailable)
			nodes[0].Restart()
			nodes[1].Restart()
			time.Sleep(2 * time.Second)
			heal()
			time.Sleep(90 * time.Second)
		})
		o.want(holdfast.Fine, "in quarantine")
		if o.longestPause > 3*time.Second || o.count("quarantine") != 1 {
			s.Errorf("a pause of %v, and the events %+v", o.longestPause, o.events)
		}

		s.drill(defaultTTL, func() {
			defer s.cut(driver.ErrUnavailable)()
			nodes[0].Restart()
			nodes[1].Restart()
			time.Sleep(time.Second)
		}).want(holdfast.Unchecked, "quarantine had not ended")
	})
}

func TestAdviceNamesTheSettingThatCapsTheTTL(t *testing.T) {
	inSite(t, func(s *site) {
		newQuorum(s, time.Minute)
		s.drill(defaultTTL, func() { s.outage(driver.ErrUnavailable, 33*time.Second) }).want(holdfast.Warning, "raise max_ttl")
	})
	r := result{ttl: 2 * time.Minute, interruptions: 1, longestPause: 33 * time.Second, session: 40 * time.Second, expired: 1}
	outcome{t: t, result: r}.want(holdfast.Warning, "--ttl 100s", "session timeout was 40s", "session_timeout", "maxSessionTimeout")
}

// fakeSuspends returns the time for which the machine seems to have been suspended.
func fakeSuspends(t *testing.T) *atomic.Int64 {
	var suspended atomic.Int64
	source := clock.SuspendSource
	t.Cleanup(func() { clock.SuspendSource = source })
	clock.SuspendSource = func(time.Time) time.Duration { return time.Duration(suspended.Load()) }
	return &suspended
}

func TestStallDoesNotExplainTheLeasesThatALongOutageEnded(t *testing.T) {
	suspended := fakeSuspends(t)
	inSite(t, func(s *site) {
		o := s.drill(defaultTTL, func() {
			defer s.cut(driver.ErrUnavailable)()
			time.Sleep(5 * time.Second)
			suspended.Add(int64(2 * longStall))
			time.Sleep(defaultTTL)
		})
		o.want(holdfast.Warning, "suspended or starved")
		if o.expired < len(slotTags) || o.inStall > 0 {
			s.Errorf("want only expired leases, got %+v", o.tally)
		}
	})
}

func TestOnlyAStallThatEndsLeasesLeavesTheResultOpen(t *testing.T) {
	r := result{ttl: defaultTTL, interruptions: 1, longestPause: time.Second, stalled: 200 * time.Millisecond}
	outcome{t: t, result: r}.want(holdfast.Fine)
	r.inStall = 3
	outcome{t: t, result: r}.want(holdfast.Unchecked, "ran out because of that: 3.")
}

func TestSuspendIsNotBlamedOnTheStore(t *testing.T) {
	suspended := fakeSuspends(t)
	inSite(t, func(s *site) {
		o := s.drill(defaultTTL, func() {
			suspended.Add(int64(time.Minute))
			s.outage(driver.ErrUnavailable, 2*time.Second) // The connections have not survived.
			time.Sleep(10 * time.Second)
		})
		o.want(holdfast.Unchecked, "longest pause none", "suspended or starved for 60s")

		o = s.drill(defaultTTL, func() {
			defer s.cut(driver.ErrUnavailable)()
			time.Sleep(2 * time.Second)
			suspended.Add(int64(time.Minute))
			time.Sleep(2 * time.Second)
		})
		o.want(holdfast.Unchecked, "cannot tell what the interruption did")
		if o.longestPause > 5*time.Second {
			s.Errorf("the pause of %v includes the suspend", o.longestPause)
		}

		s.drill(defaultTTL, func() {
			defer s.cut(driver.ErrUnavailable)()
			for range 10 {
				time.Sleep(300 * time.Millisecond)
				suspended.Add(int64(700 * time.Millisecond))
			}
		}).want(holdfast.Unchecked, "cannot tell what the interruption did")
	})
}

func TestSecondDrillWithTheSameNameIsRefused(t *testing.T) {
	inSite(t, func(s *site) {
		s.drill(defaultTTL, func() {
			_, err := startWorkload(s.Context(), "drill", defaultTTL, s.dial)
			if !errors.Is(err, holdfast.ErrHeld) || !strings.Contains(fmt.Sprint(err), "another drill") {
				s.Errorf("the second drill: %v", err)
			}
		}).want(holdfast.Unchecked, "leases lost 0")
	})
}

func TestPauseThatOnlyLuckOutlastedIsNoCleanResult(t *testing.T) {
	inSite(t, func(s *site) {
		o := s.drill(defaultTTL, func() { s.outage(driver.ErrUnavailable, 14*time.Second) })
		o.want(holdfast.Unchecked, "leases lost 0", "--ttl 35s", "at another moment")
	})
}

func TestStoreThatFailsAtTheLastMomentGivesNoCleanResult(t *testing.T) {
	for name, err := range outages {
		t.Run(name, func(t *testing.T) {
			inSite(t, func(s *site) {
				o := s.drill(defaultTTL, func() {
					s.outage(driver.ErrUnavailable, time.Second)
					time.Sleep(10 * time.Second)
					s.cut(err)
				})
				o.want(holdfast.Unchecked, "ended too soon", "may stay")
				if o.count("stalled") > 0 {
					s.Errorf("events: %+v", o.events)
				}
			})
		})
	}
}

func TestForcedEndJustAfterTheRecoveryIsNoFinding(t *testing.T) {
	inSite(t, func(s *site) {
		w := s.start(defaultTTL)
		s.outage(driver.ErrUnavailable, 2*time.Second)
		time.Sleep(1500 * time.Millisecond)
		w.ledger.noteEnd()
		r, _ := w.finish()
		outcome{t: t, result: r}.want(holdfast.Unchecked, "ended too soon")
	})
}

func TestResultSaysHowLongTheDrillWentOnAfterTheLastRecovery(t *testing.T) {
	inSite(t, func(s *site) {
		s.drill(defaultTTL, func() {
			for range 2 {
				s.outage(driver.ErrUnavailable, time.Second)
				time.Sleep(12 * time.Second)
			}
		}).want(holdfast.Fine, "went on for 12s after the last recovery", "back for a minute")

		o := s.drill(defaultTTL, func() {})
		o.want(holdfast.Unchecked, "back for a minute")
		o.wantNo("last recovery")

		s.drill(defaultTTL, func() { s.cut(driver.ErrUnavailable); time.Sleep(time.Second) }).wantNo("last recovery")
	})
}

func TestAdviceNamesALackOfConnections(t *testing.T) {
	inSite(t, func(s *site) {
		full := lockerr.Matching(driver.ErrRefused, lockerr.ErrNoConnection)
		s.drill(defaultTTL, func() { s.outage(full, time.Second) }).want(holdfast.Fine, "ran out of connections")
		s.drill(defaultTTL, func() { s.outage(driver.ErrRefused, time.Second) }).wantNo("connections")
	})
}

func TestAdviceNamesWhyALongOutageOfEtcdStrandsLocks(t *testing.T) {
	stranded := func(store string, expired int) outcome {
		l := newLedger()
		l.open(newPlan(store, "drill", defaultTTL))
		l.tally = tally{stranded: 1, expired: expired}
		return outcome{t: t, result: l.result()}
	}
	stranded("etcd", 1).want(holdfast.Warning, "starts all TTLs again")
	stranded("etcd", 0).wantNo("starts all TTLs again")
	stranded("redis", 1).want(holdfast.Warning, "lagging replica")
}
