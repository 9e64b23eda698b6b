//go:build soak && unix

package console_test

import (
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/console"
	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/driver/drivertest"
	"github.com/holdfast-go/holdfast/test/harness/stores"
)

// A lock blocks its callers only after a minute, so the stores are tested side by side.
func TestStuckLockSilentHolderAndOutageOnRealStores(t *testing.T) {
	var tests sync.WaitGroup
	for _, s := range stores.Topologies() {
		if slices.Contains([]string{"sentinel", "cluster", "etcd", "postgres", "mysql"}, s.Name) {
			tests.Go(func() { t.Run(s.Name, func(t *testing.T) { testTrouble(&env{T: t}, s.Start(t)) }) })
		}
	}
	tests.Wait()
}

func testTrouble(e *env, d stores.Deployment) {
	ctx := e.Context()
	e.startOn(e.connect(d.URL, ""), console.Options{AllowRevoke: true, Refresh: 500 * time.Millisecond})
	e.keep(e.connect(d.URL, "hung").Mutex("stuck", nil).Lock(ctx))
	e.buy(e.connect(d.URL, "caller"), "stuck", time.Second)
	e.keep(e.connect(d.URL, "").Mutex("healthy", nil).Lock(ctx))

	network := drivertest.NewFaulty(d.NewStore(e))
	dead, ttl := e.open(network, "dead"), 2*time.Minute
	e.keep(dead.Mutex("silent", &holdfast.MutexOptions{TTL: ttl}).Lock(ctx))
	run, err := dead.OnceAt("job", tickOf("@yearly"), &holdfast.OnceOptions{TTL: ttl}).Start(ctx)
	e.check(err)
	e.keep(run.Lease, nil)
	network.Partition(driver.ErrUnavailable)
	e.await("/", "Held locks 4")
	e.get("/").shows("Problems 0")

	time.Sleep(45 * time.Second) // The holders are silent after half of their TTL, and await has a minute.
	e.await("/", "stuck blocks callers: 1m")
	e.get("/metrics").shows(`lock_blocking_seconds{name="stuck"}`).omits(`name="healthy"`)
	e.await("/jobs", "job running silent for")
	e.await("/", "silent silent for")
	e.get("/api/v1/locks?state=problem").lists("job silent stuck")

	revoke := e.get("/lock?name=silent").link("revoke?")
	e.follow(e.post("/revoke", e.get(revoke).form())).shows("The hold was revoked", "A holder has been silent", "A silent holder cannot stop")
	e.get("/api/v1/locks?state=silent").lists("job silent")
	form := e.get(revoke).form()
	form.Set("now", "1")
	e.follow(e.post("/revoke", form)).shows("Nobody holds this lock")

	e.get("/doctor").status(200).shows("fine probe")
	for _, server := range d.Servers {
		server.Freeze()
	}
	thaw := sync.OnceFunc(func() {
		for _, server := range d.Servers {
			server.Thaw()
		}
	})
	defer thaw()
	e.await("/", "The store is unreachable")
	e.get("/").shows("stuck blocks callers")
	e.get("/api/v1/locks").shows(`"stale":true`)
	e.get("/metrics").shows("\nholdfast_store_up 0\n")
	if text := e.get("/doctor").text(); strings.Contains(text, "fine probe") && !strings.Contains(text, "may be stale") {
		e.Errorf("the doctor shows no outage: %s", text)
	}

	thaw()
	e.await("/metrics", "\nholdfast_store_up 1\n")
	e.await("/doctor", "fine probe")
	e.get("/").omits("The store is unreachable")
}
