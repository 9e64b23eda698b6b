//go:build soak && (linux || darwin || freebsd)

package compat

import (
	"testing"
	"time"

	"github.com/holdfast-go/holdfast/driver"
)

// A forgotten client of v0.1.0, which knows only mutexes, must not become a second holder.
func TestFirstReleaseIsExcluded(t *testing.T) {
	t.Parallel()
	for _, kind := range []storeKind{sqliteKind, hashKind} {
		t.Run(kind.name, func(t *testing.T) {
			t.Parallel()
			s := kind.start(t)
			old, now := cli{v010.command(t), s.url}, cli{currentCommand(t), s.url}
			seedCounter(t, old, s, "job", tokenBase)

			first := old.hold(t, "job")
			now.run(t, 75, "run --no-wait job -- true")
			now.run(t, 75, "run --no-wait --shared job -- true")
			first.release(t)

			mutex := now.hold(t, "job")
			checkRefused(t, s, old)
			mutex.release(t)

			a, b := now.hold(t, "job", "--shared"), now.hold(t, "job", "--shared")
			checkRefused(t, s, old)
			// It would notify at most one of the readers.
			if old.start(t, "unlock --yes --now job").exitCode(t) == 0 {
				t.Error("v0.1.0 has revoked the lock of two readers")
			}
			a.release(t)
			checkRefused(t, s, old)
			b.release(t)

			last := old.run(t, 0, "run --json --no-wait job -- true")
			checkGrowing(t, tokenBase, []int64{first.token(t), mutex.token(t), a.token(t), b.token(t), last.token(t)})

			if s.dir == "" {
				return
			}
			// The cleanup of v0.1.0 removes a closed client that has no row in the table holds.
			closed := s.openSQLite(t)
			_, err := closed.Try(t.Context(), driver.Request{Name: "job", Kind: driver.Read, Owner: "closed:0", TTL: time.Hour, Fair: true})
			must(t, err)
			live := now.hold(t, "job", "--shared")
			must(t, closed.Close(t.Context()))
			checkRefused(t, s, old)
			live.release(t)
			checkRefused(t, s, old)
		})
	}
}
