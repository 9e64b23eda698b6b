package holdfast_test

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/driver/drivertest"
	"github.com/holdfast-go/holdfast/store/memstore"
)

func TestProbeWaitsAsLongAsAnOrdinaryLock(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		slow := drivertest.NewFaulty(memstore.NewServer().Store())
		slow.Next(drivertest.Try, drivertest.Fault{After: 5 * time.Second})
		c, err := holdfast.New(slow, &holdfast.Options{Timeout: time.Minute})
		if err != nil {
			t.Fatal(err)
		}
		defer c.Close(t.Context())
		if found, err := c.Diagnose(t.Context()); err != nil || found[0].Severity != holdfast.Fine {
			t.Errorf("Diagnose = %+v, %v; want no problem", found, err)
		}
	})
}
