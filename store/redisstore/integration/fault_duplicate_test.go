package integration

import (
	"reflect"
	"strconv"
	"strings"
	"testing"
	"time"
)

// checkReplay replays a request twice and compares the fields of each reply with want.
func (e *faultEnv) checkReplay(request string, want ...any) {
	e.Helper()
	for range 2 {
		got := replyFields(e.link.Replay(request)[0])
		for i, w := range want {
			if !reflect.DeepEqual(got[i], w) {
				e.Errorf("reply to a duplicate = %v, want %v", got, want)
			}
		}
	}
}

// TestFaultLateAcquire checks that a duplicate acquire that arrives after the release is
// rejected once its deadline has passed. Without the deadline it would create an
// orphaned hold.
func TestFaultLateAcquire(t *testing.T) {
	t.Parallel()
	forEachFaultEnv(t, func(e *faultEnv) {
		l := e.acquire("k", time.Hour)
		acquire := e.firstRequest(e.acquireSHA, "k")
		e.checkReplay(acquire, "ok", l.Token()) // the same hold
		e.unlock(l)
		args := decodeRequest(acquire)
		end, err := strconv.ParseInt(args[argNotAfter].(string), 10, 64)
		e.must(err)
		if left := time.UnixMicro(end).Sub(e.serverTime()); left > waitTimeout {
			e.Errorf("the request is valid for another %v, want at most its timeout of %v", left, waitTimeout)
		}
		args[argNotAfter] = end - waitTimeout.Microseconds() // as if that time had passed
		for range 2 {
			if reply := e.Do(args...); replyFields(reply)[0] != "late" {
				e.Errorf("reply to a late duplicate = %v, want late", reply)
			}
		}
		if e.isHeld("k") {
			e.Error("a late acquire created an orphaned hold")
		}

		args[argNotAfter] = int64(1) << 53
		if reply := e.Do(args...); !isGrant(reply) || !e.isHeld("k") {
			e.Errorf("control request with a later deadline: reply = %v, want a grant", reply)
		}
	})
}

// TestFaultLateRenewal checks that a late renewal neither shortens a longer extension
// nor restores a released lock.
func TestFaultLateRenewal(t *testing.T) {
	t.Parallel()
	forEachFaultEnv(t, func(e *faultEnv) {
		l := e.acquire("k", time.Minute)
		e.must(l.Extend(e.Context(), 2*time.Minute))
		renewal := e.firstRequest(e.renewSHA, "k")
		e.must(l.Extend(e.Context(), 5*time.Minute))
		const extended = 5 * 60_000
		left := e.pttl(e.key("k"))
		e.checkReplay(renewal)
		if after := e.pttl(e.key("k")); after > left || after < extended-60_000 {
			e.Errorf("PTTL after a late renewal = %d, was %d", after, left)
		}
		e.unlock(l)
		e.checkReplay(renewal, int64(-2))
		if e.isHeld("k") {
			e.Error("a late renewal restored the lock")
		}
	})
}

// TestFaultLateRelease checks that a duplicate release has no effect, even after the
// next acquire.
func TestFaultLateRelease(t *testing.T) {
	t.Parallel()
	forEachFaultEnv(t, func(e *faultEnv) {
		first := e.acquire("k", time.Minute)
		e.unlock(first)
		release := e.firstRequest(e.releaseSHA, "k")
		e.checkReplay(release, strconv.FormatInt(first.Token(), 10))
		next := e.lock(e.other, "k", nil)
		owner, left := e.owner("k"), e.pttl(e.key("k"))
		e.checkReplay(release, strconv.FormatInt(next.Token(), 10))
		if now := e.owner("k"); now != owner || e.pttl(e.key("k")) < left-20_000 {
			e.Errorf("after a late release: owner %q, want %q; PTTL %d, was %d", now, owner, e.pttl(e.key("k")), left)
		}
		e.unlock(next)
	})
}

// argNotAfter is the index of the deadline in an acquire request. It follows EVALSHA,
// the hash, the number of keys, four keys, six common arguments, the block size, the
// owner ID and the TTL.
const argNotAfter = 16

// decodeRequest returns the arguments of a RESP request.
func decodeRequest(text string) []any {
	var args []any
	for i, part := range strings.Split(text, "\r\n") {
		if i > 0 && i%2 == 0 {
			args = append(args, part)
		}
	}
	return args
}
