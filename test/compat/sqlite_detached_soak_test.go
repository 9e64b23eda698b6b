//go:build soak && (linux || darwin || freebsd)

package compat

import (
	"errors"
	"fmt"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/store/sqlitestore"
	"github.com/holdfast-go/holdfast/test/testutil"
)

// v0.1.0 knows neither detached holds nor values. Its cleanup must leave both alone.
func TestSQLiteReleaseAndDetachedHolds(t *testing.T) {
	t.Parallel()
	releaseBin, currentBin := v010.command(t), currentCommand(t)
	for name, test := range map[string]func(sqliteMix){
		"released":     sqliteMix.detachedAndReleased,
		"expires":      sqliteMix.detachedExpires,
		"reboot":       sqliteMix.detachedAndRebooted,
		"revoked":      sqliteMix.detachedAndRevoked,
		"adopter-dies": sqliteMix.adopterDies,
		"values":       sqliteMix.values,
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

// die makes s look like a killed process, by closing the file that shows it to be alive.
func (m sqliteMix) die(s *sqlitestore.Store) { must(m.T, s.Inherit()[0].Close()) }

// detach returns a detached hold whose client has died.
func (m sqliteMix) detach(ttl time.Duration) driver.Hold {
	s := m.newStore()
	s.Attach(driver.ClientInfo{ID: "first", Label: "deploy", PID: 1}, func(driver.Event) {})
	g, err := s.Try(m.Context(), driver.Request{Name: "job", Kind: driver.Mutex, Owner: "first:0", TTL: ttl})
	must(m.T, err)
	g, err = s.Transfer(m.Context(), driver.Transfer{From: g.Hold, To: "first:1", TTL: ttl, Detached: true})
	must(m.T, err)
	m.die(s)
	return g.Hold
}

func (m sqliteMix) renew(h driver.Hold) (err error) {
	m.newStore().Renew(m.Context(), []driver.Hold{h}, func(_ int, _ driver.Validity, e error) { err = e })
	return err
}

func (m sqliteMix) free(h driver.Hold) {
	m.Helper()
	if r, err := m.newStore().Release(m.Context(), h); err != nil || !r.Freed {
		m.Fatalf("Release = %+v, %v", r, err)
	}
}

func (m sqliteMix) detachedAndReleased() {
	h := m.detach(time.Hour)
	m.refused()
	must(m.T, m.renew(h))
	m.refused()
	listed := m.release.listed(m.T, "job")
	checkFields(m.T, listed, fmt.Sprintf("token=%v", float64(h.Token)))
	checkFields(m.T, listed["holder"], "label=deploy")
	waiter := m.wait()
	m.free(h)
	m.finish(waiter, h.Token)
}

func (m sqliteMix) detachedExpires() {
	const ttl = 4 * time.Second
	began := time.Now()
	h := m.detach(ttl)
	m.refused()
	waiter := m.release.run(m.T, 0, "run --json --wait 1m job -- true")
	if took := time.Since(began); took < ttl {
		m.Errorf("the release got the lock after %v, before its TTL of %v", took, ttl)
	}
	if err := m.renew(h); !errors.Is(err, driver.ErrGone) {
		m.Errorf("Renew = %v, want ErrGone", err)
	}
	m.finish(waiter, h.Token)
}

func (m sqliteMix) detachedAndRebooted() {
	h := m.detach(longTTL)
	m.execSQL(m.T, "UPDATE holds SET boot = 'another', expires = 1")
	m.refused()
	must(m.T, m.renew(h))
	m.refused()
	waiter := m.wait()
	m.free(h)
	m.finish(waiter, h.Token)
}

func (m sqliteMix) detachedAndRevoked() {
	h := m.detach(time.Hour)
	m.release.run(m.T, 0, "unlock --yes --now job")
	next := m.release.hold(m.T, "job")
	if r, err := m.newStore().Release(m.Context(), h); err != nil || r.Freed {
		m.Errorf("Release of the revoked hold = %+v, %v", r, err)
	}
	m.refused()
	next.release(m.T)
	checkGrowing(m.T, tokenBase, []int64{h.Token, next.token(m.T)})
}

func (m sqliteMix) adopterDies() {
	h := m.detach(time.Hour)
	waiter := m.wait()
	s := m.newStore()
	_, err := s.Transfer(m.Context(), driver.Transfer{From: h, To: "second:0", TTL: time.Hour})
	must(m.T, err)
	m.refused()
	testutil.Eventually(m.T, "the waiter is counted again", func() bool { return m.release.show(m.T, "job")["waiters"] == 1.0 })
	m.die(s)
	m.finish(waiter, h.Token)
}

func (m sqliteMix) values() {
	s := m.newStore()
	_, err := s.Put(m.Context(), driver.Put{Name: "job", Version: 7, Data: []byte("x"), TTL: time.Hour})
	must(m.T, err)
	m.die(s)
	m.execSQL(m.T, "UPDATE meta SET value = 0 WHERE key = 'swept'")
	m.release.run(m.T, 0, "run --no-wait job -- true")
	if v, err := m.newStore().Get(m.Context(), "job"); err != nil || v.Version != 7 {
		m.Errorf("Get = %+v, %v; want version 7", v, err)
	}
}
