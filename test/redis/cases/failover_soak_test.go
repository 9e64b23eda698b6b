//go:build soak && unix

package cases

import (
	"context"
	"testing"

	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
)

func TestB117AfterARestart(t *testing.T) {
	t.Parallel()
	for name, fault := range map[string]func(*server){
		"scripts flushed": func(s *server) { s.Do("SCRIPT", "FLUSH") },
		"restarted":       func(s *server) { s.Restart() },
	} {
		inOwnRedis(t, name, redistest.Spec{AOF: true}, func(e *env) {
			a, b := e.Client(), e.Client()
			l := a.Lock("k", e.TTL(60))
			fault(e.redis)
			e.NoErr(l.Extend(context.Background(), e.Sec(90)))
			if left := e.Holding("k").Left; left < e.Sec(80) {
				e.Errorf("after Extend to %v, the hold has %v left", e.Sec(90), left)
			}
			short := a.Lock("short", e.TTL(10))
			fault(e.redis)
			e.Consistently(e.Sec(12), "the hold is renewed", func() bool { return short.Check() == nil })
			fault(e.redis)
			e.Unlock(l)
			e.Unlock(short)
			if !e.AllFree() {
				e.Errorf("keys remain after Unlock: %v", e.redis.locks())
			}
			fault(e.redis)
			e.Unlock(b.Lock("k", e.TTL(10)))
		})
	}
}
