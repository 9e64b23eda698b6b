package console_test

import (
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/console"
	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/driver/drivertest"
)

func TestSilentHolderIsAProblemAndKeepsItsName(t *testing.T) {
	inBubble(t, func(e *env) {
		network, long := drivertest.NewFaulty(e.server.Store()), &holdfast.MutexOptions{TTL: 80 * time.Second}
		e.keep(e.open(network, "checkout").Mutex("item", long).Lock(e.Context()))
		e.keep(e.client("").Mutex("alive", long).Lock(e.Context()))
		network.Partition(driver.ErrUnavailable)
		e.start(console.Options{AllowRevoke: true})
		e.pass(20 * time.Second)
		e.get("/").shows("Problems 0")
		e.pass(50 * time.Second)
		e.get("/").rows("item alive").shows("Problems 1", "item silent for 1m10s mutex checkout")
		e.get("/api/v1/locks?state=silent").lists("item").shows(`"silent_since":"2000-01-01T00:00:00Z"`)
		page := e.get("/lock?name=item").shows("A holder has been silent for 1m10s", "checkout")
		e.get(page.link("client?")).shows("item silent for 1m10s")
		e.get(page.link("revoke?")).shows("silent for 1m10s")
	})
}
