//go:build soak && unix

package cases_test

import (
	"strings"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/test/testutil/redistest"
)

// A process that resumes after its deadline sees the loss on its first check,
// whether or not its timers have fired. The engine's tests cover system suspend.
func TestB129FirstCheckAfterPause(t *testing.T) {
	t.Parallel()
	eachProcess(t, "process", func(e *env) {
		b := e.client()
		for _, request := range []string{"alive", "check", "spin", "spin"} {
			a := e.process()
			a.must("lock k %v", e.sec(10))
			if request == "spin" {
				a.send("spin k")
				e.sleep(pollInterval) // let the process enter its loop
			}
			a.freeze()
			l := b.lock("k", e.ttl(10)) // returns once a's hold has expired
			if request != "spin" {
				a.send("%s k", request)
			}
			a.thaw()
			if got := a.reply(); !strings.HasPrefix(got, "lost") {
				e.Errorf("%s = %q while b holds the lock, want lost", request, got)
			}
			if got := a.call("unlock k"); got != "lost" {
				e.Errorf("unlock = %q, want lost", got)
			}
			e.noErr(l.Check())
			if got := e.holding("k").Token; got != l.Token() {
				e.Errorf("the store has token %d, b has %d", got, l.Token())
			}
			e.unlock(l)
			a.kill()
		}
	})
}

// The lock expires early if the server's clock jumps ahead or the holder's clock
// stops. The holder finds out by its next renewal, and the new holder has a larger
// token.
func TestB129ServerClockJumpsAhead(t *testing.T) {
	t.Parallel()
	inOwnRedis(t, "redis", redistest.Spec{Clock: true}, func(e *env) {
		a, b := e.client(), e.client()
		la := a.lock("k", e.ttl(10))
		e.redis.Skew(time.Minute)
		lb := b.lock("k", e.ttl(10))
		_, cause := e.waitEnded(la, e.sec(10)/3)
		e.wantErr(cause, holdfast.ErrLost)
		e.wantErr(la.Unlock(), holdfast.ErrLost)
		e.consistently(e.sec(9), "b holds the lock", func() bool { return lb.Check() == nil })
		if lb.Token() <= la.Token() {
			e.Errorf("b has token %d, a had %d", lb.Token(), la.Token())
		}
		e.unlock(lb)
	})
}
