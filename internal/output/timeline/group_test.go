package timeline

import (
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/admin"
	"github.com/holdfast-go/holdfast/internal/record"
	"github.com/holdfast-go/holdfast/internal/testutil/fakereplica"
	"github.com/holdfast-go/holdfast/store/memstore"
)

func TestGroupIsAbandonedUntilAnUnknownReplicaRunsATick(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		check := func(err error) {
			t.Helper()
			if err != nil {
				t.Fatal(err)
			}
		}
		c, err := holdfast.New(memstore.NewServer().Store(), nil)
		check(err)
		defer c.Close(t.Context())
		want := func(want string) {
			t.Helper()
			records, err := admin.Of(c).Records(t.Context())
			check(err)
			g := Groups(records)[0]
			if got := fmt.Sprintf("%s: %s, differ %t, abandoned %t", g.Name, g.Summary(), g.Differ, g.Abandoned); got != want {
				t.Errorf("got %q, want %q", got, want)
			}
		}
		a, b := fakereplica.New(t, c, "shop", "a").Load("report"), fakereplica.New(t, c, "shop", "b").Load("report")
		fakereplica.New(t, c, "shop/eu", "c").Load("report")
		runTick := func(name string) {
			t.Helper()
			run, err := c.OnceAt(name, a.Schedule.Tick(time.Now()), nil).Start(t.Context())
			check(err)
			check(run.Report(holdfast.RunSucceeded, ""))
			check(run.Unlock())
		}
		want("shop: 2 live, differ false, abandoned false")
		b.Load("report", "sync")
		want("shop: 2 live, differ true, abandoned false")

		time.Sleep(time.Hour - time.Second)
		b.Beat()
		want("shop: 1 live, 1 lost, differ false, abandoned false")
		time.Sleep(time.Second)
		runTick("shop/report") // after the last sign of life of b, which may still have run it
		time.Sleep(record.MaxSilence)
		want("shop: 2 lost, differ false, abandoned true")

		a.Stop()
		want("shop: 1 stopped, 1 lost, differ false, abandoned true")
		time.Sleep(time.Hour)
		runTick("shop/eu/report")
		runTick("shopping/report")
		want("shop: 1 stopped, 1 lost, differ false, abandoned true")
		runTick("shop/only-in-the-old-crontab")
		want("shop: 1 stopped, 1 lost, differ false, abandoned false")
	})
}

func TestManualRunThatCountedForATickIsShownAsManual(t *testing.T) {
	if got := Attempt(holdfast.RunInfo{Attempt: 2, Outcome: holdfast.RunSucceeded, Details: record.ManualText}); got != "manual" {
		t.Errorf("Attempt() = %q, want manual", got)
	}
}
