//go:build soak && (linux || darwin || freebsd)

package compat

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/store/sqlitestore"
	"github.com/holdfast-go/holdfast/test/testutil"
)

// sqliteMix is a SQLite directory that v0.1.0 created, with both commands.
type sqliteMix struct {
	*testing.T
	store
	release, current cli
}

// v0.1.0 knows only mutexes. It deletes all of a name's holds if the one that it
// reads has expired, or if its client has died.
func TestSQLiteReleaseAndReadWriteLocks(t *testing.T) {
	t.Parallel()
	releaseBin, currentBin := v010.command(t), currentCommand(t)
	for name, test := range map[string]func(sqliteMix){
		"expired-and-live-reader": sqliteMix.expiredAndLive,
		"dead-and-live-reader":    sqliteMix.deadAndLive,
		"readers-die":             sqliteMix.readersDie,
		"closed-reader":           sqliteMix.closedReader,
		"writer":                  sqliteMix.writer,
		"release-holds":           sqliteMix.releaseHolds,
		"revoke-readers":          sqliteMix.revokeReaders,
		"revoke-one-holder":       sqliteMix.revokeOneHolder,
		"counter":                 sqliteMix.counter,
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := sqliteKind.start(t)
			m := sqliteMix{t, s, cli{releaseBin, s.url}, cli{currentBin, s.url}}
			seedCounter(t, m.release, s, "job", tokenBase)
			test(m)
		})
	}
}

// take holds the lock with the current command and the given flags.
func (m sqliteMix) take(flags string) *process {
	m.Helper()
	p := m.current.start(m.T, "run --json "+flags+" job -- cat")
	p.event(m.T, "started")
	return p
}

// kill ends a run together with its job, and waits until its lock counts as free.
func (m sqliteMix) kill(p *process) {
	m.Helper()
	token := p.token(m.T)
	must(m.T, p.cmd.Process.Kill())
	p.exitCode(m.T)
	testutil.Eventually(m.T, "the holder is dead", func() bool { // waiters may hold the lock by then
		return !slices.ContainsFunc(m.holders(), func(h driver.Holding) bool { return h.Token == token })
	})
}

func (m sqliteMix) holders() []driver.Holding {
	s := m.newStore()
	defer s.Close(m.Context())
	hs, err := s.Inspect(m.Context(), "job")
	must(m.T, err)
	return hs
}

func (m sqliteMix) newStore() *sqlitestore.Store {
	s, err := sqlitestore.NewStore(&sqlitestore.Options{Dir: m.dir})
	must(m.T, err)
	m.Cleanup(func() { _ = s.Close(m.Context()) })
	return s
}

// read takes a read hold that nothing renews.
func (m sqliteMix) read(s *sqlitestore.Store, owner string, ttl time.Duration) driver.Hold {
	g, err := s.Try(m.Context(), driver.Request{Name: "job", Kind: driver.Read, Owner: owner, TTL: ttl, Fair: true})
	must(m.T, err)
	return g.Hold
}

// refused checks that v0.1.0 does not get the lock, even after its cleanup.
func (m sqliteMix) refused() {
	m.Helper()
	m.release.run(m.T, 75, "run --no-wait job -- true")
	m.execSQL(m.T, "UPDATE meta SET value = 0 WHERE key = 'swept'")
	m.release.run(m.T, 75, "run --no-wait job -- true")
	checkFields(m.T, m.release.listed(m.T, "job"), "state=held")
}

// wait starts a run of v0.1.0 that waits for the lock. Its limit is shorter than that
// release's periodic check, so only a notification can succeed.
func (m sqliteMix) wait() *process {
	m.Helper()
	p := m.release.start(m.T, "run --json --wait 8s job -- true")
	testutil.Eventually(m.T, "the waiter is counted", func() bool { return m.release.show(m.T, "job")["waiters"] == 1.0 })
	return p
}

// finish checks that the waiter runs, and that tokens grow from earlier up to a later reader.
func (m sqliteMix) finish(waiter *process, earlier ...int64) {
	m.Helper()
	waiter.wait(m.T, 0)
	last := m.current.run(m.T, 0, "run --json --shared --no-wait job -- true")
	checkGrowing(m.T, tokenBase, append(earlier, waiter.token(m.T), last.token(m.T)))
}

func (m sqliteMix) expiredAndLive() {
	// One expired reader comes first and one last, both by arrival and by owner.
	s := m.newStore()
	first := m.read(s, "0:0", time.Second)
	live := m.take("--shared --ttl 3s")
	last := m.read(s, "z:0", time.Second)
	testutil.Eventually(m.T, "two readers expire", func() bool { return len(m.holders()) == 1 })
	m.refused()
	m.release.run(m.T, 74, "run --wait 4s job -- true") // longer than the live reader's TTL
	waiter := m.wait()
	live.release(m.T)
	m.finish(waiter, first.Token, live.token(m.T), last.Token)
}

func (m sqliteMix) deadAndLive() {
	short, live, long := m.take("--shared --ttl 1h"), m.take("--shared --ttl 2h"), m.take("--shared --ttl 3h")
	m.kill(long)
	m.kill(short)
	m.refused()
	waiter := m.wait()
	live.release(m.T)
	m.finish(waiter, short.token(m.T), live.token(m.T), long.token(m.T))
}

// No current client is left to clean up.
func (m sqliteMix) readersDie() {
	a, b, c := m.take("--shared --ttl 1h"), m.take("--shared --ttl 2h"), m.take("--shared --ttl 3h")
	waiter := m.wait()
	c.release(m.T)
	m.kill(b)
	if find(waiter.objects(m.T), "event", "acquired") != nil {
		m.Fatal("the release got the lock beside a reader")
	}
	must(m.T, a.cmd.Process.Kill())
	m.finish(waiter, a.token(m.T), b.token(m.T), c.token(m.T))
}

// v0.1.0's sweep removes a closed client that has no row in holds.
func (m sqliteMix) closedReader() {
	s := m.newStore()
	m.read(s, "closed:0", time.Hour)
	live := m.take("--shared --ttl 2h")
	must(m.T, s.Close(m.Context()))
	m.refused()
	live.release(m.T)
	m.refused()
}

func (m sqliteMix) writer() {
	w := m.take("--write --ttl 1h --label build")
	m.refused()
	checkFields(m.T, m.release.listed(m.T, "job")["holder"], "label=build")
	waiter := m.wait()
	w.release(m.T)
	m.finish(waiter, w.token(m.T))

	w = m.take("--write --ttl 1h")
	waiter = m.wait()
	must(m.T, w.cmd.Process.Kill())
	m.finish(waiter, w.token(m.T))
}

func (m sqliteMix) releaseHolds() {
	for _, end := range []func(*process){func(p *process) { p.release(m.T) }, m.kill} {
		holder := m.release.hold(m.T, "job")
		m.current.run(m.T, 75, "run --no-wait --shared job -- true")
		m.current.run(m.T, 75, "run --no-wait --write job -- true")
		var waiters []*process
		for _, flag := range []string{"--shared", "--shared", "--write"} {
			p := m.current.start(m.T, "run --json "+flag+" job -- cat")
			p.event(m.T, "waiting")
			waiters = append(waiters, p)
		}
		end(holder)
		tokens := []int64{holder.token(m.T), waiters[0].token(m.T), waiters[1].token(m.T)}
		m.refused()
		for _, p := range waiters {
			p.release(m.T)
		}
		checkGrowing(m.T, tokenBase, append(tokens, waiters[2].token(m.T)))
	}
}

// v0.1.0 would notify only one of the readers.
func (m sqliteMix) revokeReaders() {
	a, b := m.take("--shared --ttl 1h"), m.take("--shared --ttl 1h")
	for _, line := range []string{"unlock --yes job", "unlock --yes --now job"} {
		p := m.release.start(m.T, line)
		if code, out := p.exitCode(m.T), readFile(m.T, p.output); code != 77 || !strings.Contains(out, "upgrade Holdfast") {
			m.Errorf("%s: exit code %d, want a refusal\n%s", line, code, out)
		}
		m.refused()
	}
	a.release(m.T)
	b.release(m.T)
}

// The TTL is long, so the holder must learn of it without a renewal.
func (m sqliteMix) revokeOneHolder() {
	for _, flag := range []string{"--shared", "--write"} {
		for _, line := range []string{"unlock --yes job", "unlock --yes --now job"} {
			p := m.take(flag + " --ttl 1h")
			m.release.run(m.T, 0, line)
			p.wait(m.T, 76)
			m.finish(m.release.start(m.T, "run --json --no-wait job -- true"), p.token(m.T))
		}
	}
}

// Readers fail if the count changes under them.
func (m sqliteMix) counter() {
	const (
		write = `cd "$0" && n=$(cat count) && sleep 0.01 && echo $((n+1)) >count`
		read  = `cd "$0" && n=$(cat count) && sleep 0.03 && [ "$n" = "$(cat count)" ]`
	)
	dir := m.TempDir()
	must(m.T, os.WriteFile(filepath.Join(dir, "count"), []byte("0"), 0o600))
	var running []*process
	for range 10 {
		running = append(running,
			m.current.start(m.T, "run --shared job -- sh -c", read, dir),
			m.release.start(m.T, "run job -- sh -c", write, dir),
			m.current.start(m.T, "run --shared job -- sh -c", read, dir),
			m.current.start(m.T, "run --write job -- sh -c", write, dir))
	}
	for _, p := range running {
		p.wait(m.T, 0)
	}
	if got := readFile(m.T, filepath.Join(dir, "count")); got != "20\n" {
		m.Errorf("count = %q, want 20", got)
	}
}
