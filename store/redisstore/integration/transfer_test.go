package integration

import (
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
)

// detach leaves the lock "k" detached by a client that is closed.
func (e *testEnv) detach() holdfast.Handle {
	e.Helper()
	c := e.open()
	h, err := e.lock(c, "k", longTTL).Detach(e.Context())
	if err != nil {
		e.Fatal(err)
	}
	e.noError(nil, c.Close(e.Context()))
	return h
}

// TestDetachedRecord checks that the record that lists a detached hold lasts as long as the
// hold, whichever client renews or ends it.
func TestDetachedRecord(t *testing.T) {
	onServerAndCluster(t, func(e *testEnv) {
		c, ctx, index := e.open(), e.Context(), e.prefix+"{hf:clients}"
		for _, end := range []func(holdfast.Handle){
			func(h holdfast.Handle) { e.noError(nil, c.Release(ctx, h)) },
			func(h holdfast.Handle) {
				l, err := c.Adopt(ctx, h, nil)
				if err != nil {
					e.Fatal(err)
				}
				e.unlock(l)
			},
		} {
			h := e.detach()
			owner := e.owner("k")
			e.noError(c.Renew(ctx, h, time.Hour))
			for _, key := range []string{index, index + ":" + owner, e.counterKey("k")} {
				if ttl := e.pttl(key); ttl < e.pttl(e.key("k")) {
					e.Errorf("%s expires before the lock: its PTTL is %d", key, ttl)
				}
			}
			end(h)
			if e.pttl(index+":"+owner) != -2 || e.Do("ZSCORE", index, owner) != nil {
				e.Error("the record outlasts the hold")
			}
		}
	})
}
