package cron

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast/driver/drivertest"
)

func TestReplicaRarelyLooksAtALastAttemptThatRunsElsewhere(t *testing.T) {
	inFleet(t, "2026-01-05 02:59:00", func(f *fleet) {
		const crontab = "0 3 * * * ./fail 10m"
		f.start(crontab)
		time.Sleep(2 * time.Minute)
		other := f.start(crontab)
		looks := func() int {
			return len(slices.DeleteFunc(other.net.Calls(drivertest.Get), func(c drivertest.Call) bool { return !strings.HasPrefix(c.Name, "g/") }))
		}
		time.Sleep(8 * time.Minute)
		if reads := looks(); reads > 50 {
			t.Errorf("the other replica read %d records in eight minutes", reads)
		}
		f.after(time.Minute+35*time.Second, "03:00Z", "exhausted")
		if reads := looks(); reads < 10 {
			t.Errorf("the other replica read only %d records", reads)
		}
	})
}
