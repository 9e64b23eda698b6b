//go:build soak && (linux || darwin || freebsd)

package compat

import (
	"testing"
	"time"

	"github.com/holdfast-go/holdfast/driver"
)

// No release takes a dead private agent's lock early, because its program may still work.
func TestSQLiteReleasesRespectADeadProxy(t *testing.T) {
	t.Parallel()
	for _, v := range releases {
		t.Run(string(v), func(t *testing.T) {
			t.Parallel()
			s := sqliteKind.start(t)
			m := sqliteMix{t, s, cli{v.command(t), s.url}, cli{currentCommand(t), s.url}}
			seedCounter(t, m.release, s, "job", tokenBase)
			proxy := m.newStore()
			proxy.Attach(driver.ClientInfo{ID: "proxy", PID: 1, Proxy: true}, func(driver.Event) {})
			g, err := proxy.Try(t.Context(), driver.Request{Name: "job", Kind: driver.Mutex, Owner: "proxy:0", TTL: time.Hour})
			must(t, err)
			m.die(proxy)
			m.refused()
			m.execSQL(t, "UPDATE holds SET expires = 1")
			m.finish(m.release.run(t, 0, "run --json --wait 1m job -- true"), g.Hold.Token)
		})
	}
}
