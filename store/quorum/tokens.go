package quorum

import (
	"sync/atomic"
	"time"
)

// tokenSource generates the tokens that a client proposes. Each exceeds all that the
// client has proposed or seen. It is also at least the clock in microseconds, so that
// the first proposal usually exceeds other clients' tokens.
type tokenSource struct {
	clock   func() time.Time
	highest atomic.Int64
}

// maxTokenLead is how far ahead of the clock a token may be and still affect other
// locks. One corrupt counter must not raise the tokens of all locks.
const maxTokenLead = 10 * 365 * 24 * time.Hour

// next returns a token above the given one.
func (t *tokenSource) next(above int64) int64 {
	now := t.clock()
	if above > now.Add(maxTokenLead).UnixMicro() {
		return above + 1
	}
	for {
		old := t.highest.Load()
		token := max(old+1, above+1, now.UnixMicro())
		if t.highest.CompareAndSwap(old, token) {
			return token
		}
	}
}

// observe records a token reported by a node, so that the node accepts later proposals
// even if its reply came too late for the current attempt.
func (t *tokenSource) observe(token int64) {
	for {
		old := t.highest.Load()
		if token <= old || token > t.clock().Add(maxTokenLead).UnixMicro() || t.highest.CompareAndSwap(old, token) {
			return
		}
	}
}
