//go:build soak && (linux || darwin || freebsd)

package compat

import (
	"testing"
	"time"

	"github.com/holdfast-go/holdfast/driver"
)

// A dead private agent's lock must not be taken early, because its program may still work.
func TestSQLiteReleaseRespectsADeadProxy(t *testing.T) {
	t.Parallel()
	s := sqliteKind.start(t)
	old := cli{latest.command(t), s.url}
	seedCounter(t, old, s, "job", tokenBase)
	proxy := s.openSQLite(t)
	proxy.Attach(driver.ClientInfo{ID: "proxy", PID: 1, Proxy: true}, func(driver.Event) {})
	g, err := proxy.Try(t.Context(), driver.Request{Name: "job", Kind: driver.Mutex, Owner: "proxy:0", TTL: time.Hour})
	must(t, err)
	must(t, proxy.Inherit()[0].Close()) // as if it were killed
	checkRefused(t, s, old)
	s.execSQL(t, "UPDATE holds SET expires = 1")
	checkGrowing(t, tokenBase, []int64{g.Hold.Token, old.run(t, 0, "run --json --wait 1m job -- true").token(t)})
}
