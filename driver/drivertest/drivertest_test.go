package drivertest

import (
	"fmt"
	"testing"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/store/memstore"
)

func TestSubtestIsSkippedWithItsCase(t *testing.T) {
	place := func(testing.TB) func() driver.Store { return memstore.NewServer().Store }
	for _, virtual := range []bool{false, true} {
		for _, skips := range []bool{false, true} {
			r := rule{check: func(e *env) {
				if skips {
					e.Skip("not applicable: the case is meant to be skipped")
				}
			}}
			parent := t
			t.Run(fmt.Sprintf("virtual=%v,skips=%v", virtual, skips), func(t *testing.T) {
				defer func() {
					if t.Skipped() != skips {
						parent.Errorf("%s: Skipped() = %v", t.Name(), t.Skipped())
					}
				}()
				Harness{Place: place, Virtual: virtual}.run(t, promise{}, r)
			})
		}
	}
}
