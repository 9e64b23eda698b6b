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
		var attempts atomic.Int32
		sendInvoices := func(context.Context, time.Time) error { attempts.Add(1); return nil }
		machine := func() {
			locks := s.lab.Client(nil).Client

			c := cron.New(cron.WithChain(cron.Recover(cron.DefaultLogger)))
			jobs := cronlock.NewJobs(c, locks)
			_, err := jobs.Add("invoices", "@daily", &cronlock.JobOptions{Attempts: 2}, func(ctx context.Context, run *holdfast.Run) error {
				return sendInvoices(ctx, run.Tick())
			})
			if err != nil {
				log.Fatal(err)
			}
			c.Start()
			defer jobs.Stop()

			time.Sleep(24*time.Hour + time.Minute)
		}

		var machines sync.WaitGroup
		for range 3 {
			machines.Go(machine)
		}
		machines.Wait()
		if n := attempts.Load(); n != 1 {
			t.Errorf("the invoices were sent %d times, want once", n)
		}
	})
}
