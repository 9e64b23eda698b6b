package locker

import (
	"cmp"
	"context"
	"fmt"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/spf13/cobra"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/clitest"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/exit"
	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/driver/drivertest"
	"github.com/holdfast-go/holdfast/internal/admin"
	"github.com/holdfast-go/holdfast/store/memstore"
	"github.com/holdfast-go/holdfast/store/sqlitestore"
)

// A synctest bubble starts at midnight, which is a tick of this schedule.
const everyMinute = "--schedule=CRON_TZ=UTC * * * * *"

// newParsedLocker is like newTestLocker, but applies flags.
func newParsedLocker(t *testing.T, s driver.Store, flags ...string) (*Locker, *strings.Builder) {
	t.Helper()
	out, stderr := clitest.NewPrinter()
	l := New(out)
	l.Name, l.Command = "k", "job"
	c := new(cobra.Command)
	l.StoreFlags.Register(c)
	l.RegisterWait(c)
	l.Flags.Register(c.Flags())
	if err := c.ParseFlags(append(flags, "--store=memory:")); err != nil {
		t.Fatal(err)
	}
	if err := l.Resolve(c); err != nil {
		t.Fatal(err)
	}
	l.Prepare()
	l.Store = clitest.OpenWith(t, s, &holdfast.Options{Observer: func(_ context.Context, e holdfast.Event) { l.observeStandBy(e) }})
	return l, stderr
}

// startRun returns a run that has started.
func startRun(t *testing.T, s driver.Store, flags ...string) *holdfast.Run {
	t.Helper()
	l, stderr := newParsedLocker(t, s, flags...)
	if _, err := l.Acquire(t.Context()); err != nil {
		t.Fatalf("Acquire = %v; stderr:\n%s", err, stderr)
	}
	t.Cleanup(func() { l.Run.Unlock() })
	return l.Run
}

func endRun(t *testing.T, run *holdfast.Run, outcome holdfast.Outcome) {
	if err := run.Report(outcome, ""); err != nil {
		t.Error(err)
	}
	if err := run.Unlock(); err != nil {
		t.Error(err)
	}
}

func TestLateStartDoesNotCostTheNextTick(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		server := memstore.NewServer()
		for _, pause := range []time.Duration{5 * time.Second, 15 * time.Second, 20 * time.Second} {
			time.Sleep(pause)
			endRun(t, startRun(t, server.Store(), "--schedule=CRON_TZ=UTC */20 * * * * *"), holdfast.RunSucceeded)
		}
	})
}

func TestRetriesKeepTheTick(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		start := time.Now()
		l, _ := newParsedLocker(t, clitest.NewBusyStore(5*time.Minute, 0), everyMinute)
		g, err := l.Acquire(t.Context())
		defer UnlockAll(g.Leases)
		r, _ := admin.Of(l.Store.Client).Record(t.Context(), l.Name)
		if tick := r.LastRun.Tick; err != nil || !tick.Equal(start) {
			t.Errorf("Acquire = %v with tick %v, want %v", err, tick, start)
		}
	})
}

func TestStandByEnds(t *testing.T) {
	for _, c := range []struct {
		flag, limit string
		code        int
		after       time.Duration
		text        string
	}{
		{everyMinute, "--wait=1h", exit.Timeout, time.Minute, "because the next tick came"},
		{everyMinute, "--wait=10s", exit.Timeout, 10 * time.Second, "because --wait expired"},
		{everyMinute, "--held-exit=9", 9, time.Minute, "because the next tick came"},
		{everyMinute, "--no-wait", exit.Held, 3 * time.Second, "is held by"},
		{"--every=1m", "--wait=1h", exit.Timeout, 54 * time.Second, "because the period ended"},
		{"--every=1m", "--wait=10s", exit.Timeout, 10 * time.Second, "because --wait expired"},
	} {
		synctest.Test(t, func(t *testing.T) {
			server := memstore.NewServer()
			startRun(t, server.Store(), c.flag)
			l, stderr := newParsedLocker(t, server.Store(), c.flag, c.limit, "--attempts=2")
			_, err := l.Acquire(t.Context())
			if took := time.Since(l.Start).Round(time.Second); exit.Code(err) != c.code || took != c.after || !strings.Contains(stderr.String(), c.text) {
				t.Errorf("%+v: exit code %d after %v with %q", c, exit.Code(err), took, stderr)
			}
		})
	}
}

// A spellStore fails like a busy SQLite database while busy is set.
type spellStore struct {
	*drivertest.Faulty
	busy atomic.Bool
}

var errBusy = fmt.Errorf("%w: %w", driver.ErrUnavailable, sqlitestore.ErrBusy)

func (s *spellStore) Get(ctx context.Context, name string) (driver.Value, error) {
	if s.busy.Load() {
		return driver.Value{}, errBusy
	}
	return s.Faulty.Get(ctx, name)
}

func (s *spellStore) Try(ctx context.Context, r driver.Request) (driver.Grant, error) {
	if s.busy.Load() {
		return driver.Grant{}, errBusy
	}
	return s.Faulty.Try(ctx, r)
}

// While a stand-by's store is busy, the attempt fails and the next tick or period starts early.
func TestRetryDoesNotRestartAStandBy(t *testing.T) {
	for _, flag := range []string{everyMinute, "--every=1m"} {
		for _, busy := range []time.Duration{0, time.Minute} {
			synctest.Test(t, func(t *testing.T) {
				server := memstore.NewServer()
				first := startRun(t, server.Store(), flag)
				time.Sleep(10 * time.Second)
				s := &spellStore{Faulty: drivertest.NewFaulty(server.Store())}
				l, stderr := newParsedLocker(t, s, flag, "--attempts=2", "--ttl=3s")
				result := make(chan error)
				go func() {
					_, err := l.Acquire(t.Context())
					result <- err
				}()
				synctest.Wait()
				s.busy.Store(true)
				endRun(t, first, holdfast.RunFailed)
				time.Sleep(45 * time.Second)
				endRun(t, startRun(t, server.Store(), flag), holdfast.RunSucceeded)
				time.Sleep(busy)
				s.busy.Store(false)
				if err := <-result; exit.Code(err) != exit.Timeout || !strings.Contains(stderr.String(), "stopped standing by") {
					t.Errorf("%s, busy for another %v: Acquire = %v with %q", flag, busy, err, stderr)
				}
			})
		}
	}
}

func TestProgressTellsAStandByFromAWait(t *testing.T) {
	for pause, want := range map[time.Duration]string{0: "standing by <1s for", time.Minute: "waiting <1s for"} {
		synctest.Test(t, func(t *testing.T) {
			server := memstore.NewServer()
			startRun(t, server.Store(), everyMinute)
			time.Sleep(pause)
			l, stderr := newParsedLocker(t, server.Store(), everyMinute, "--attempts=2", "--wait=1s")
			l.Acquire(t.Context())
			(&progress{out: l.Out, client: l.Store.Client, name: "k", standsBy: l.standsBy, start: time.Now()}).poll(t.Context())
			if !strings.Contains(stderr.String(), want) {
				t.Errorf("after %v: got %q, want %q", pause, stderr, want)
			}
		})
	}
}

func TestFutureTickNamesTheResetCommand(t *testing.T) {
	for name, operand := range map[string]string{"k": "k", "it's $x": `'it'\''s $x'`, "-k": "-- -k", "password=x": "NAME"} {
		synctest.Test(t, func(t *testing.T) {
			s := memstore.NewServer().Store()
			data := []byte(`{"kind":"once","token":1,"host":"web","outcome":"succeeded","tick":"2001-01-01T00:00:00Z"}`)
			if _, err := s.(driver.ValueStore).Put(t.Context(), driver.Put{Name: name, Version: 1, Data: data}); err != nil {
				t.Fatal(err)
			}
			l, _ := newParsedLocker(t, s, everyMinute, "--wait=1h", "--held-exit=0")
			l.Name = name
			_, err := l.Acquire(t.Context())
			if text := clitest.ErrorText(err); exit.Code(err) != exit.Refused || !strings.HasSuffix(text, " holdfast unlock --reset "+operand) {
				t.Errorf("%q: exit code %d with %q", name, exit.Code(err), text)
			}
		})
	}
}

func TestStandByOutlastsTheOutageThatEndsAnAttempt(t *testing.T) {
	for _, flag := range []string{"--schedule=CRON_TZ=UTC @hourly", "--every=1h"} {
		synctest.Test(t, func(t *testing.T) {
			server := memstore.NewServer()
			first, second := drivertest.NewFaulty(server.Store()), drivertest.NewFaulty(server.Store())
			startRun(t, first, flag)
			time.AfterFunc(time.Minute, func() { first.Partition(driver.ErrUnavailable); second.Partition(driver.ErrUnavailable) })
			time.AfterFunc(10*time.Minute, second.Heal)
			if run := startRun(t, second, flag, "--attempts=2"); run.Attempt() != 2 {
				t.Errorf("%s: the stand-by made attempt %d, want 2", flag, run.Attempt())
			}
		})
	}
}

func TestRunAfterMissedTicksWarns(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		server := memstore.NewServer()
		for _, pause := range []time.Duration{0, time.Minute, 3 * time.Minute, time.Minute} {
			time.Sleep(pause)
			l, stderr := newParsedLocker(t, server.Store(), everyMinute)
			if _, err := l.Acquire(t.Context()); err != nil {
				t.Fatal(err)
			}
			endRun(t, l.Run, holdfast.RunSucceeded)
			want := ""
			if pause > time.Minute {
				want = "holdfast: \"k\" had no run for the ticks from 2000-01-01T00:02:00Z to 2000-01-01T00:03:00Z\n"
			}
			if stderr.String() != want {
				t.Errorf("after %v: got %q, want %q", pause, stderr, want)
			}
		}
	})
}

// Cron starts the job at 01:00 and 02:00 in its zone, which both follow the second tick in the machine's.
func TestStartThatAnotherZoneMakesADuplicateIsRefused(t *testing.T) {
	zone, firstStart := "Asia/Tokyo", 16*time.Hour
	if _, offset := time.Now().Zone(); offset > 5*3600 { // The two zones must be hours apart.
		zone, firstStart = "UTC", time.Hour
	}
	t.Setenv("CRON_TZ", zone)
	synctest.Test(t, func(t *testing.T) {
		const flag = "--schedule=0 1,2 * * *"
		server := memstore.NewServer()
		start := func() error {
			l, _ := newParsedLocker(t, server.Store(), flag)
			_, err := l.Acquire(t.Context())
			return err
		}
		time.Sleep(firstStart)
		endRun(t, startRun(t, server.Store(), flag), holdfast.RunSucceeded)
		if err := start(); exit.Code(err) != 0 {
			t.Errorf("another machine's start at the same time: %v", err)
		}
		time.Sleep(time.Hour)
		if err := start(); exit.Code(err) != exit.Refused || !strings.Contains(err.Error(), "punctual in "+zone) {
			t.Errorf("the next start: exit code %d with %v", exit.Code(err), err)
		}
	})
}

func TestOnlyTicksAfterAPauseCountAsMissed(t *testing.T) {
	for gap, want := range map[time.Duration]string{time.Minute: "", 2 * time.Minute: "no run for tick 2000-01-01T00:06:00Z"} {
		synctest.Test(t, func(t *testing.T) {
			server := memstore.NewServer()
			endRun(t, startRun(t, server.Store(), everyMinute), holdfast.RunSucceeded)
			job := admin.Of(clitest.OpenWith(t, server.Store(), nil).Client).Job("k")
			paused := job.Pause(t.Context())
			time.Sleep(5 * time.Minute)
			next := holdfast.Tick{Time: time.Now().Add(time.Minute), Next: time.Now().Add(2 * time.Minute)}
			resumed := job.Resume(t.Context(), next)
			time.Sleep(gap)
			l, stderr := newParsedLocker(t, server.Store(), everyMinute)
			g, err := l.Acquire(t.Context())
			defer UnlockAll(g.Leases)
			got := stderr.String()
			if err := cmp.Or(paused, resumed, err); err != nil || !strings.Contains(got, want) || (want == "") != (got == "") {
				t.Errorf("after %v: got %q and %v, want %q", gap, got, err, want)
			}
		})
	}
}
