package quorum_test

import (
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/driver/drivertest"
)

func TestSlowNodeIsNotCalledUnreachable(t *testing.T) {
	for delay, want := range map[time.Duration]string{500 * time.Millisecond: "the node votes", 2 * time.Second: "the node is slow or unreachable"} {
		synctest.Test(t, func(t *testing.T) {
			c, links := newMemQuorum(t, 3).client(nil)
			links[2].Plan(func(drivertest.Call) drivertest.Fault { return drivertest.Fault{After: delay} })
			found, err := c.Diagnose(t.Context())
			if !slices.ContainsFunc(found, func(f driver.Finding) bool { return f.Node == "node 3" && strings.HasPrefix(f.Found, want) }) {
				t.Errorf("with a delay of %v, Diagnose = %+v, %v; want %q", delay, found, err, want)
			}
		})
	}
}
