//go:build soak && (linux || darwin || freebsd)

package compat

import (
	"strings"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/store/sqlitestore"
	"github.com/holdfast-go/holdfast/test/testutil"
	"github.com/holdfast-go/holdfast/test/testutil/servertest"
)

// beforeSemaphores is a commit that has read-write locks but no semaphores. It was not
// released, but databases that it wrote are in use.
const beforeSemaphores = "10ef599d0367147a42f1d39f8cd0f967af6f4628"

// Both older commands must take a semaphore for one held lock.
func TestSQLiteOlderClientsAndSemaphores(t *testing.T) {
	t.Parallel()
	currentBin := currentCommand(t)
	for name, bin := range map[string]string{
		"v0.1.0":            v010.command(t),
		"before-semaphores": build(t, servertest.SourceTree(t, beforeSemaphores), "./cmd/holdfast"),
	} {
		tests := map[string]func(sqliteMix){
			"expired-and-live-permit": sqliteMix.expiredAndLivePermit,
			"dead-and-live-permit":    sqliteMix.deadAndLivePermit,
			"permit-holders-die":      sqliteMix.permitHoldersDie,
			"closed-permit-holder":    sqliteMix.closedPermitHolder,
			"older-client-holds":      sqliteMix.olderClientHolds,
		}
		if name == "v0.1.0" {
			tests["revoke-permits"] = sqliteMix.revokePermits
		} else {
			tests["upgrade-in-use"] = sqliteMix.upgradeInUse
		}
		for testName, test := range tests {
			t.Run(name+"/"+testName, func(t *testing.T) {
				t.Parallel()
				s := sqliteKind.start(t)
				m := sqliteMix{t, s, cli{bin, s.url}, cli{currentBin, s.url}}
				seedCounter(t, m.release, s, "job", tokenBase)
				test(m)
			})
		}
	}
}

// permit takes one of three permits, which nothing renews.
func (m sqliteMix) permit(s *sqlitestore.Store, owner string, ttl time.Duration) driver.Hold {
	g, err := s.Try(m.Context(), driver.Request{
		Name: "job", Kind: driver.Permit, Owner: owner, TTL: ttl, Fair: true, Permits: 1, Capacity: 3,
	})
	must(m.T, err)
	return g.Hold
}

// finishPermits is like finish, up to a later run that takes all permits of a new limit.
func (m sqliteMix) finishPermits(waiter *process, earlier ...int64) {
	m.Helper()
	waiter.wait(m.T, 0)
	last := m.current.run(m.T, 0, "run --json --limit 5 --permits 5 --no-wait job -- true")
	checkGrowing(m.T, tokenBase, append(earlier, waiter.token(m.T), last.token(m.T)))
}

// excluded checks that the older command does not get the lock, even after its cleanup.
func (m sqliteMix) excluded() {
	m.Helper()
	m.release.run(m.T, 75, "run --no-wait job -- true")
	m.execSQL(m.T, "UPDATE meta SET value = 0 WHERE key = 'swept'")
	m.release.run(m.T, 75, "run --no-wait job -- true")
	if find(m.release.run(m.T, 0, "ls --quiet --json job").objects(m.T), "state", "held") == nil {
		m.Error("the older command does not list the name as held")
	}
}

// waitForAll starts a run of the older command that waits for the name. Only a notification
// can succeed in time.
func (m sqliteMix) waitForAll() *process {
	m.Helper()
	p := m.release.start(m.T, "run --json --wait 8s job -- true")
	s := m.newStore()
	testutil.Eventually(m.T, "the waiter is counted", func() bool {
		hs, err := s.Inspect(m.Context(), "job")
		return err == nil && len(hs) > 0 && hs[0].Waiters == 1
	})
	return p
}

func (m sqliteMix) expiredAndLivePermit() {
	// One expired permit comes first and one last, both by arrival and by owner.
	s := m.newStore()
	first := m.permit(s, "0:0", time.Second)
	live := m.take("--limit 3 --ttl 3s")
	last := m.permit(s, "z:0", time.Second)
	testutil.Eventually(m.T, "two permits expire", func() bool { return len(m.holders()) == 1 })
	m.excluded()
	m.release.run(m.T, 74, "run --wait 4s job -- true") // longer than the live permit's TTL
	m.current.run(m.T, 75, "run --no-wait --limit 3 --permits 3 job -- true")
	other := m.current.run(m.T, 0, "run --json --no-wait --limit 3 --permits 2 job -- true")
	waiter := m.waitForAll()
	live.release(m.T)
	m.finishPermits(waiter, first.Token, live.token(m.T), last.Token, other.token(m.T))
}

// The older command removes the dead, and their permits must return.
func (m sqliteMix) deadAndLivePermit() {
	short, live, long := m.take("--limit 3 --ttl 1h"), m.take("--limit 3 --ttl 2h"), m.take("--limit 3 --ttl 3h")
	m.kill(long)
	m.kill(short)
	m.excluded()
	m.current.run(m.T, 75, "run --no-wait --limit 3 --permits 3 job -- true")
	m.current.run(m.T, 0, "run --no-wait --limit 3 --permits 2 job -- true")
	waiter := m.waitForAll()
	live.release(m.T)
	m.finishPermits(waiter, short.token(m.T), live.token(m.T), long.token(m.T))
}

// No current client is left to clean up.
func (m sqliteMix) permitHoldersDie() {
	a, b, c := m.take("--limit 3 --ttl 1h"), m.take("--limit 3 --ttl 2h"), m.take("--limit 3 --ttl 3h")
	waiter := m.waitForAll()
	c.release(m.T)
	m.kill(b)
	if find(waiter.objects(m.T), "event", "acquired") != nil {
		m.Fatal("the older command got the lock beside a permit")
	}
	must(m.T, a.cmd.Process.Kill())
	m.finishPermits(waiter, a.token(m.T), b.token(m.T), c.token(m.T))
}

func (m sqliteMix) closedPermitHolder() {
	s := m.newStore()
	m.permit(s, "closed:0", time.Hour)
	live := m.take("--limit 3 --ttl 2h")
	must(m.T, s.Close(m.Context()))
	m.excluded()
	live.release(m.T)
	m.excluded()
	m.current.run(m.T, 75, "run --no-wait --limit 3 --permits 3 job -- true")
}

func (m sqliteMix) olderClientHolds() {
	for _, end := range []func(*process){func(p *process) { p.release(m.T) }, m.kill} {
		holder := m.release.hold(m.T, "job")
		m.wantFailure(m.current.start(m.T, "run --limit 3 job -- true"), "in use as a mutex, not as a semaphore")
		end(holder)
		next := m.current.run(m.T, 0, "run --json --no-wait --limit 3 job -- true")
		checkGrowing(m.T, tokenBase, []int64{holder.token(m.T), next.token(m.T)})
	}
}

func (m sqliteMix) wantFailure(p *process, text string) {
	m.Helper()
	if code, out := p.exitCode(m.T), readFile(m.T, p.output); code == 0 || !strings.Contains(out, text) {
		m.Errorf("%s: exit code %d, want a failure with %q\n%s", p.cmd, code, text, out)
	}
}

// v0.1.0 can notify only one holder.
func (m sqliteMix) revokePermits() {
	a, b := m.take("--limit 3 --ttl 1h"), m.take("--limit 3 --ttl 1h")
	for _, line := range []string{"unlock --yes job", "unlock --yes --now job"} {
		m.wantFailure(m.release.start(m.T, line), "upgrade Holdfast")
		m.excluded()
	}
	a.release(m.T)
	m.release.run(m.T, 0, "unlock --yes --now job")
	b.wait(m.T, 76)
	m.finishPermits(m.release.start(m.T, "run --json --no-wait job -- true"), a.token(m.T), b.token(m.T))
}

// The current command upgrades a database while the older one holds and waits in it.
func (m sqliteMix) upgradeInUse() {
	reader := m.release.start(m.T, "run --json --shared job -- cat")
	reader.event(m.T, "started")
	writer := m.release.start(m.T, "run --json --write job -- cat")
	writer.event(m.T, "waiting")
	checkFields(m.T, m.current.listed(m.T, "job"), "state=held kind=read")
	m.current.show(m.T, "job")

	m.current.run(m.T, 0, "run --no-wait --limit 3 other -- true")
	m.current.run(m.T, 75, "run --no-wait job -- true")
	reader.release(m.T)
	writer.event(m.T, "started")
	m.wantFailure(m.current.start(m.T, "run --limit 3 job -- true"), "in use as a read-write lock")
	writer.release(m.T)

	permit := m.take("--limit 3")
	m.release.run(m.T, 75, "run --no-wait --shared job -- true")
	m.release.run(m.T, 75, "run --no-wait --write job -- true")
	permit.release(m.T)
	m.finishPermits(m.release.start(m.T, "run --json --no-wait --shared job -- true"),
		reader.token(m.T), writer.token(m.T), permit.token(m.T))
}
