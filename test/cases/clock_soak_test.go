//go:build soak && unix

package cases_test

import (
	"strings"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
)

// A process that wakes up past its deadline says so at its first look, whatever
// its timers have had time to do. The machine's suspend is tested with the
// client's clock.
func TestB129FirstLookAfterASleep(t *testing.T) {
	t.Parallel()
	eachProcess(t, "process", func(w *world) {
		b := w.client()
		for _, look := range []string{"alive", "check", "look", "look"} {
			a := w.process()
			a.must("lock k %v", w.s(10))
			if look == "look" {
				a.send("look k")
				w.pass(poll) // it looks all the time
			}
			a.freeze()
			l := b.lock("k", w.ttl(10)) // when a's hold has expired
			if look != "look" {
				a.send("%s k", look)
			}
			a.thaw()
			if got := a.answer(); !strings.HasPrefix(got, "lost") {
				w.Errorf("%s says %q while another holds the lock", look, got)
			}
			if got := a.ask("unlock k"); got != "lost" {
				w.Errorf("unlock says %q", got)
			}
			w.is(l.Check(), nil)
			if got := w.holding("k").Token; got != l.Token() {
				w.Errorf("the store has token %d, b has %d", got, l.Token())
			}
			w.unlock(l)
			a.kill()
		}
	})
}

// A server whose clock runs on while a holder's stands still, or is set ahead, has
// freed the lock: the holder learns by its next renewal, and has the smaller
// token.
func TestB129ServerAheadOfAHolder(t *testing.T) {
	t.Parallel()
	inOwnRedis(t, "redis", redistest.Spec{Clock: true}, func(w *world) {
		a, b := w.client(), w.client()
		la := a.lock("k", w.ttl(10))
		w.redis.Skew(time.Minute)
		lb := b.lock("k", w.ttl(10))
		_, cause := w.ended(la, w.s(10)/3)
		w.is(cause, holdfast.ErrLost)
		w.is(la.Unlock(), holdfast.ErrLost)
		w.throughout(w.s(9), "b holds", func() bool { return lb.Check() == nil })
		if lb.Token() <= la.Token() {
			w.Errorf("b has token %d, a had %d", lb.Token(), la.Token())
		}
		w.unlock(lb)
	})
}
