package gocronlock_test

import (
	"errors"
	"log/slog"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/go-co-op/gocron/v2"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/scheduler/gocronlock"
	"github.com/holdfast-go/holdfast/store/memstore"
	"github.com/holdfast-go/holdfast/store/quorum"
)

func TestQuorum(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a, b, c := memstore.NewServer(), memstore.NewServer(), memstore.NewServer()
		checkStore(t, quorumAtLeast, func() (*holdfast.Client, error) {
			return quorum.New([]driver.Store{a.Store(), b.Store(), c.Store()}, &quorum.Options{NoQuarantine: true, MaxTTL: storeTTL})
		})
	})
}

func TestLockerDemandsAtLeastOnAQuorum(t *testing.T) {
	withFleet(t, func(f *fleet) {
		a, b, c := memstore.NewServer(), memstore.NewServer(), memstore.NewServer()
		locks, err := quorum.New([]driver.Store{a.Store(), b.Store(), c.Store()}, &quorum.Options{NoQuarantine: true})
		f.check(err)
		defer locks.Close(f.Context())
		_, err = gocronlock.NewLocker(locks, &gocronlock.LockerOptions{Logger: f.logger()}).Lock(f.Context(), "report")
		if !errors.Is(err, holdfast.ErrInvalid) || !strings.Contains(err.Error(), "set AtLeast") {
			f.Errorf("got %v, want a demand for AtLeast", err)
		}
	})
}

const storeTTL, quorumAtLeast = 10 * time.Second, 500 * time.Millisecond

// checkStore runs both adapters with a tick in each second, on machines with different clocks.
func checkStore(t *testing.T, atLeast time.Duration, open func() (*holdfast.Client, error)) {
	const ticks = 5
	f := &fleet{T: t}
	var clients []*holdfast.Client
	var electors []*gocronlock.Elector
	for range 3 {
		c, err := open()
		f.check(err)
		defer c.Close(t.Context())
		e, err := gocronlock.NewElector(t.Context(), c, "jobs", &gocronlock.ElectorOptions{TTL: storeTTL, Logger: slog.New(slog.DiscardHandler)})
		f.check(err)
		defer e.Close()
		clients, electors = append(clients, c), append(electors, e)
	}

	f.start = time.Now().Truncate(time.Second).Add(2 * time.Second)
	var schedulers []gocron.Scheduler
	for i, lag := range []time.Duration{0, 0, 1500 * time.Millisecond} {
		l := gocronlock.NewLocker(clients[i], &gocronlock.LockerOptions{TTL: storeTTL, AtLeast: atLeast, Logger: f.logger()})
		setSkew(l, -lag)
		var times []time.Time
		for n := range ticks {
			times = append(times, f.start.Add(lag+time.Duration(n)*time.Second))
		}
		schedulers = append(schedulers, f.schedule(gocron.WithDistributedLocker(l),
			gocron.OneTimeJob(gocron.OneTimeJobStartDateTimes(times...)), l.Task("report", f.work(i, 0))))
	}
	testutil.Eventually(t, "each machine has had each tick", func() bool {
		return len(f.runs.all())+len(f.lockErrors.all()) == len(clients)*ticks
	})
	for _, s := range schedulers {
		f.check(s.Shutdown())
	}
	f.wantStarts(0, 1, 2, 3, 4)
	f.wantErrors("log", &f.logged)

	for range electors {
		var leaders []*gocronlock.Elector
		testutil.Eventually(t, "there is a leader", func() bool {
			for _, e := range electors {
				if e.IsLeader(t.Context()) == nil {
					leaders = append(leaders, e)
				}
			}
			return len(leaders) > 0
		})
		if len(leaders) != 1 {
			t.Fatalf("%d leaders", len(leaders))
		}
		f.check(leaders[0].Close())
	}
}
