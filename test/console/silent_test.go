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
		e.get("/api/v1/locks?q=Silent+holder").lists("item")

		form := e.get(page.link("revoke?")).shows("silent for 1m10s", "A silent holder cannot stop").form()
		e.follow(e.post("/revoke", form)).shows("The hold was revoked", "A holder has been silent for 1m10s", "A silent holder cannot stop")
		e.get("/").shows("Problems 1", "item silent for 1m10s revoked")
		e.get("/api/v1/locks?state=silent").lists("item")
	})
}

func TestJobOfADeadReplicaIsSilentAndThenNotRepeated(t *testing.T) {
	inBubble(t, func(e *env) {
		network := drivertest.NewFaulty(e.server.Store())
		run, err := e.open(network, "").OnceAt("job", tickOf("@daily"), &holdfast.OnceOptions{TTL: 5 * time.Minute}).Start(e.Context())
		e.check(err)
		e.keep(run.Lease, nil)
		network.Partition(driver.ErrUnavailable)
		e.start(console.Options{})
		e.pass(time.Minute)
		e.get("/jobs").shows("job running Schedule")
		e.pass(2 * time.Minute)
		e.get("/jobs").shows("job running silent for 3m")
		e.get("/api/v1/jobs").shows(`"silent_since":"2000-01-01T00:00:00Z"`)
		e.get("/api/v1/locks").shows(`"silent_since":"2000-01-01T00:00:00Z"`)
		e.get("/lock?name=job").omits("not repeated")
		e.pass(3 * time.Minute)
		e.get("/jobs").shows("job interrupted the run ended without recording an outcome").omits("silent for")
		e.get("/lock?name=job").shows("the run ended without recording an outcome", "The tick of 00:00:00 UTC is not repeated")
	})
}
