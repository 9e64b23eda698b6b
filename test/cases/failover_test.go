//go:build unix

package cases_test

import (
	"context"
	"testing"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/test/testutil/redistest"
)

// A lost lease stays lost, but its Mutex can acquire the lock again.
func TestB121LockAgainAfterALoss(t *testing.T) {
	eachNetwork(t, func(e *env, a *client) {
		b := e.client()
		m := a.Mutex("k", e.ttl(8))
		first, err := m.Lock(context.Background())
		e.noErr(err)
		a.disconnect()
		_, cause := e.waitEnded(a.track(first), e.sec(8))
		e.wantErr(cause, holdfast.ErrLost)
		e.eventually(e.sec(2), "the hold expires", func() bool { return !e.held("k") })
		a.heal()
		second, err := m.Lock(context.Background())
		e.noErr(err)
		a.track(second)
		e.wantErr(first.Check(), holdfast.ErrLost)
		e.wantErr(first.Unlock(), holdfast.ErrLost)
		e.consistently(e.sec(9), "the second hold is renewed", func() bool { return second.Check() == nil })
		b.wantErrHeld("k")
		e.unlock(second)
	})
}

// Extend, renewal and Unlock recover automatically after the store restarts.
func TestB117AfterARestart(t *testing.T) {
	eachStore(t, func(e *env) {
		a, b := e.client(), e.client()
		l := a.lock("k", e.ttl(10))
		restart := func() {
			a.net.Partition(driver.ErrUnavailable)
			e.sleep(e.sec(1))
			a.net.Heal()
		}
		restart()
		e.noErr(l.Extend(context.Background(), e.sec(15)))
		if left := e.holding("k").Left; left < e.sec(14) {
			e.Errorf("after Extend to %v, the hold has %v left", e.sec(15), left)
		}
		restart()
		e.consistently(e.sec(18), "the hold is renewed", func() bool { return l.Check() == nil })
		restart()
		e.unlock(l)
		if e.held("k") {
			e.Error("lock is still held after Unlock")
		}
		e.unlock(b.lock("k", e.ttl(10)))
	})
	for name, fault := range map[string]func(*server){
		"scripts flushed": func(s *server) { s.Do("SCRIPT", "FLUSH") },
		"restarted":       func(s *server) { s.Restart() },
	} {
		inOwnRedis(t, name, redistest.Spec{AOF: true}, func(e *env) {
			a, b := e.client(), e.client()
			l := a.lock("k", e.ttl(60))
			fault(e.redis)
			e.noErr(l.Extend(context.Background(), e.sec(90)))
			if left := e.holding("k").Left; left < e.sec(80) {
				e.Errorf("after Extend to %v, the hold has %v left", e.sec(90), left)
			}
			short := a.lock("short", e.ttl(10))
			fault(e.redis)
			e.consistently(e.sec(12), "the hold is renewed", func() bool { return short.Check() == nil })
			fault(e.redis)
			e.unlock(l)
			e.unlock(short)
			if !e.allFree() {
				e.Errorf("keys remain after Unlock: %v", e.redis.locks())
			}
			fault(e.redis)
			e.unlock(b.lock("k", e.ttl(10)))
		})
	}
}
