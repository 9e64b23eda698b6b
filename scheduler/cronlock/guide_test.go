package cronlock_test

import (
	"context"
	"log"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/robfig/cron/v3"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/scheduler/cronlock"
)

// This runs the Go block of docs/guides/schedulers.md on three machines for a day.
func TestGuideRunsEachTickOnce(t *testing.T) {
	onSite(t, func(t *testing.T, s *site) {
		var reports, cleanUps atomic.Int32
		sendReport := func(context.Context, *holdfast.Lease) error { reports.Add(1); return nil }
		cleanUp := func() { cleanUps.Add(1) }
		machine := func() {
			locks := s.lab.Client(nil).Client

			c := cron.New(cron.WithChain(cron.Recover(cron.DefaultLogger)))
			if _, err := c.AddJob("0 * * * *", cronlock.Func(locks, "report", nil, sendReport)); err != nil {
				log.Fatal(err)
			}
			if _, err := c.AddJob("@daily", cronlock.Wrap(locks, "clean-up", nil, cron.FuncJob(cleanUp))); err != nil {
				log.Fatal(err)
			}
			c.Start()
			defer func() { <-c.Stop().Done() }()

			time.Sleep(24*time.Hour + time.Minute)
		}

		var machines sync.WaitGroup
		for range 3 {
			machines.Go(machine)
		}
		machines.Wait()
		if reports.Load() != 24 || cleanUps.Load() != 1 {
			t.Errorf("%d reports and %d clean-ups ran, want 24 and 1", reports.Load(), cleanUps.Load())
		}
	})
}
