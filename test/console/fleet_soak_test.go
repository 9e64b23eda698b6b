//go:build soak && unix

package console_test

import (
	"context"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast/console"
	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
	"github.com/holdfast-go/holdfast/test/harness/stores"
)

// A fleet is a console on a real store, for which the test starts commands.
type fleet struct {
	*env
	url string
}

// onStores runs test on each of the stores, in parallel.
func onStores(t *testing.T, all []stores.Store, test func(fleet, stores.Store)) {
	for _, s := range all {
		t.Run(s.Name, func(t *testing.T) {
			t.Parallel()
			f := fleet{&env{T: t}, s.StartWith(t, stores.Options{NoPause: true}).URL}
			f.startOn(f.connect(f.url, ""), console.Options{AllowRun: true, Refresh: 500 * time.Millisecond})
			test(f, s)
		})
	}
}

// withTopologies adds Sentinel and Cluster, if they are selected.
func withTopologies(all []stores.Store) []stores.Store {
	return append(all, slices.DeleteFunc(stores.Topologies(), func(s stores.Store) bool {
		return s.Name != stores.RedisSentinel.Name && s.Name != stores.RedisCluster.Name
	})...)
}

func (f fleet) command(args ...string) *servertest.Process {
	return servertest.Start(f, &servertest.Process{
		Path: servertest.Command(f), Args: args, Dir: servertest.Dir(f), Env: []string{"HOLDFAST_STORE=" + f.url},
	})
}

func TestReplicasRunARequestedJobOnce(t *testing.T) {
	onStores(t, withTopologies(stores.Without(stores.Quorum)), func(f fleet, _ stores.Store) {
		dir := servertest.Dir(f)
		script := "cd " + dir + "; echo >>runs; [ -e repaired ] || exit 3; until [ -e finish ]; do sleep 0.1; done"
		crontab := servertest.WriteFile(f, dir, "crontab", "# holdfast: --name report", "@yearly "+script)
		replicas := []*servertest.Process{f.command("cron", "shop", crontab), f.command("cron", "shop", crontab)}
		f.await("/jobs", "Replicas of shop 2 live")
		f.await(reportPage, "Run now")

		f.follow(f.post("/run", f.get(runReport).status(200).form()))
		f.await(reportPage, "State failed Requested by console")
		f.await("/jobs", "shop/report failed")

		servertest.WriteFile(f, dir, "repaired")
		f.post(runReport, nil).status(303)
		f.post(runReport, nil).status(303)
		f.await(reportPage, "State running Requested by")
		f.post(runReport, nil).status(303)
		servertest.WriteFile(f, dir, "finish")
		f.await(reportPage, "State succeeded Requested by")
		f.await("/metrics", `job_failed{name="shop/report"} 0`)
		f.get("/api/v1/locks").lists("shop/report")

		for _, p := range replicas {
			f.check(p.Stop())
		}
		f.post(runReport, nil).status(409).shows("no live replica")
		if runs, err := os.ReadFile(filepath.Join(dir, "runs")); len(runs) != 2 {
			f.Errorf("the job has run %d times, want 2; error: %v", len(runs), err)
		}
	})
}

// The holder is frozen rather than killed, because SQLite frees the lock of a dead process.
func TestFrozenHolderIsShownAsSilent(t *testing.T) {
	onStores(t, withTopologies(stores.All()), func(f fleet, s stores.Store) {
		holder := f.command("run", "--ttl", "24s", "--label", "checkout", "item", "--", "sleep", "600")
		pid := "pid " + strconv.Itoa(holder.Pid())
		f.await("/", pid)
		f.await("/api/v1/locks?q=slee", `"name":"item"`) // by its program
		f.check(holder.Freeze())
		defer func() { _ = holder.Thaw() }()
		if s.Name == "zookeeper" { // Its holds end with a session, and have no renewals.
			f.get("/").shows(pid).omits("silent for")
			return
		}
		f.await("/", "item silent for")
		f.get("/lock?name=item").shows("A holder has been silent for", "checkout", pid, "program sleep")
		f.get("/api/v1/locks?state=silent").lists("item").shows(`"silent_since":`, `"label":"checkout"`)
	})
}

// This takes over a minute, in which nobody opens a page.
func TestStuckLockIsReportedBesideABusyOneAndALeader(t *testing.T) {
	all := slices.DeleteFunc(stores.All(), func(s stores.Store) bool { return s.Name != "redis" && s.Name != "postgres" })
	onStores(t, all, func(f fleet, _ stores.Store) {
		f.command("run", "stuck", "--", "sleep", "600")
		f.await("/api/v1/locks", "stuck")
		for range 2 {
			f.command("elect", "leader", "--", "sleep", "600")
			c := f.connect(f.url, "")
			f.repeat(100*time.Millisecond, func(ctx context.Context) { _ = c.Do(ctx, "busy", work(2*time.Second)) })
			f.buy(c, "stuck", 7*time.Second)
		}
		time.Sleep(55 * time.Second)
		f.get("/metrics").omits("lock_blocking_seconds{")
		f.await("/metrics", `lock_blocking_seconds{name="stuck"}`)
		time.Sleep(10 * time.Second)
		f.get("/api/v1/locks?state=problem").lists("stuck")
	})
}
