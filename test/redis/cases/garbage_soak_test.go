//go:build soak && unix

package cases

import (
	"bytes"
	"context"
	"sync/atomic"
	"testing"

	"github.com/holdfast-go/holdfast"
)

func TestB167MalformedRenewalReplies(t *testing.T) {
	t.Parallel()
	inRedis(t, "tcp", garbledRenewals)
	inRedis(t, "subscription", garbledSubscription)
}

// garbage lists replies that a broken proxy might send: invalid RESP, or valid RESP
// of the wrong shape. The empty string stands for a closed connection.
var garbage = []string{
	"+OK\r\n", ":-7\r\n", "$-1\r\n", "_\r\n", "*0\r\n", "*1\r\n$4\r\nwhat\r\n", "*2\r\n*-1\r\n:1\r\n", "%1\r\n+a\r\n#t\r\n", "-\r\n", "\x00\xff\r\n", "",
}

// garbledRenewals replaces every reply about a held lock with garbage.
func garbledRenewals(e *env) {
	key := []byte(e.redis.key("k"))
	var garbled atomic.Bool
	var n atomic.Int64
	addr := e.startProxy(e.redis.addr, func() (requests, replies rewriter) {
		var renews atomic.Bool
		return func(data []byte) []byte {
				renews.Store(garbled.Load() && bytes.Contains(data, key))
				return data
			}, func(data []byte) []byte {
				if !renews.Load() {
					return data
				}
				if g := garbage[n.Add(1)%int64(len(garbage))]; g != "" {
					return []byte(g)
				}
				return nil
			}
	})
	a := e.ClientFor(e.dial(e.redis, addr), &holdfast.Options{}).WarmUp()
	for n.Load() < int64(2*len(garbage)) {
		l := a.Lock("k", e.TTL(8))
		garbled.Store(true)
		_, cause := e.WaitEnded(l, e.Sec(8))
		garbled.Store(false)
		e.WantErr(cause, holdfast.ErrLost)
		e.WantErr(l.Unlock(), holdfast.ErrLost)
	}
}

// garbledSubscription replaces the first SUBSCRIBE reply with garbage. The waiter
// must still acquire the lock.
func garbledSubscription(e *env) {
	for _, g := range garbage {
		if g == "" {
			continue // the waiter would stall until its next poll
		}
		var garbled atomic.Bool
		addr := e.startProxy(e.redis.addr, func() (requests, replies rewriter) {
			var subscribes atomic.Bool
			return func(data []byte) []byte {
					if bytes.Contains(data, []byte("subscribe")) && !garbled.Swap(true) {
						subscribes.Store(true)
					}
					return data
				}, func(data []byte) []byte {
					if subscribes.Swap(false) {
						return []byte(g)
					}
					return data
				}
		})
		a, b := e.Client(), e.ClientFor(e.dial(e.redis, addr), &holdfast.Options{}).WarmUp()
		l := a.Lock("k", e.TTL(60))
		p := b.StartLock(context.Background(), "k", e.TTL(60))
		e.Eventually(e.Sec(8), "b sends SUBSCRIBE", garbled.Load)
		e.NoErr(l.Unlock())
		e.Unlock(p.Acquired(e.Sec(8)))
	}
}
