//go:build soak && unix

package promises

import (
	"strings"
	"testing"
	"time"
)

// A process that resumes after its deadline sees the loss on its first check,
// whether or not its timers have fired. The engine's tests cover system suspend.
func TestB129FirstCheckAfterPause(t *testing.T) {
	inRealTime(t, waiting, "process", func(e *site) {
		b := e.Client()
		for _, request := range []string{"alive", "check", "spin", "spin"} {
			a := e.Process()
			a.Want("ok", "lock k %v", e.Sec(10))
			if request == "spin" {
				a.Send("spin k")
				e.Sleep(10 * time.Millisecond) // let the process enter its loop
			}
			e.freeze(a)
			l := b.Lock("k", e.TTL(10)) // returns once a's hold has expired
			if request != "spin" {
				a.Send("%s k", request)
			}
			a.Thaw()
			if got := a.Reply(); !strings.HasPrefix(got, "lost") {
				e.Errorf("%s = %q while b holds the lock, want lost", request, got)
			}
			if got := a.Call("unlock k"); !strings.HasPrefix(got, "lost") {
				e.Errorf("unlock = %q, want lost", got)
			}
			e.NoErr(l.Check())
			if got := e.Holding("k").Token; got != l.Token() {
				e.Errorf("the store has token %d, b has %d", got, l.Token())
			}
			e.Unlock(l)
			a.Kill()
		}
	})
}
