package redisstore_test

import (
	"reflect"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/store/redisstore"
)

// onEachRig runs a test in each layout.
func onEachRig(t *testing.T, f func(*rig)) {
	for _, layout := range []redisstore.Layout{redisstore.HashLayout, redisstore.StringLayout} {
		t.Run(string(layout), func(t *testing.T) {
			t.Parallel()
			f(newRig(t, setup{layout: layout, timeout: 4 * time.Second}))
		})
	}
}

// again delivers a request twice more, and wants the same answers as ever.
func (x *rig) again(request string, want ...any) {
	x.Helper()
	for range 2 {
		got := fieldsOf(x.link.Replay(request)[0])
		for i, w := range want {
			if w != nil && !reflect.DeepEqual(got[i], w) {
				x.Errorf("a duplicate was answered %v, want %v", got, want)
			}
		}
	}
}

// fieldsOf returns what a script answered, which may be in one text.
func fieldsOf(reply any) (fields []any) {
	text, ok := reply.(string)
	if !ok {
		return reply.([]any)
	}
	for field := range strings.FieldsSeq(text) {
		fields = append(fields, field)
	}
	return fields
}

// sent returns the first request for a step of a lock since Record.
func (x *rig) sent(step, name string) string {
	x.Helper()
	requests := x.link.Requests(x.wire(step, name))
	if len(requests) == 0 {
		x.Fatalf("no request for %s", name)
	}
	return requests[0]
}

// TestFaultLateAcquire: an acquire that arrives after its release is refused once
// its time is over. Without that time it would take the lock for nobody.
func TestFaultLateAcquire(t *testing.T) {
	t.Parallel()
	onEachRig(t, func(x *rig) {
		l := x.take("k", time.Hour)
		acquire := x.sent(x.acquire, "k")
		x.again(acquire, "ok", nil, strconv.FormatInt(l.Token(), 10)) // the same hold
		x.unlock(l)
		args := arguments(acquire)
		end, err := strconv.ParseInt(args[argNotAfter].(string), 10, 64)
		x.must(err)
		testutil.Eventually(x, "late", func() bool {
			now := x.Do("TIME").([]any)
			s, _ := strconv.ParseInt(now[0].(string), 10, 64)
			return s > end/1e6
		})
		x.again(acquire, "late")
		if x.held("k") {
			x.Error("a late acquire took the lock for nobody")
		}

		args[argNotAfter] = int64(1) << 53
		if reply := fieldsOf(x.Do(args...)); reply[0] != "ok" || !x.held("k") {
			x.Errorf("with more time the same request was answered %v: this test shows nothing", reply)
		}
	})
}

// TestFaultLateRenewal: a renewal that arrives after a longer extension does not
// shorten it, and one that arrives after the release keeps nothing.
func TestFaultLateRenewal(t *testing.T) {
	t.Parallel()
	onEachRig(t, func(x *rig) {
		l := x.take("k", time.Minute)
		x.must(l.Extend(x.Context(), 2*time.Minute))
		renewal := x.sent(x.renew, "k")
		x.must(l.Extend(x.Context(), 5*time.Minute))
		const most = 5 * 60_000
		left := x.pttl(x.key("k"))
		x.again(renewal)
		if after := x.pttl(x.key("k")); after > left || after < most-60_000 {
			x.Errorf("a late renewal left %d of %d ms", after, left)
		}
		x.unlock(l)
		x.again(renewal, nil, int64(-2))
		if x.held("k") {
			x.Error("a late renewal brought the lock back")
		}
	})
}

// TestFaultLateRelease: a release that arrives again, also after the next acquire,
// changes nothing.
func TestFaultLateRelease(t *testing.T) {
	t.Parallel()
	onEachRig(t, func(x *rig) {
		first := x.take("k", time.Minute)
		x.unlock(first)
		release := x.sent(x.release, "k")
		x.again(release, strconv.FormatInt(first.Token(), 10))
		next := x.lock(x.other, "k", nil)
		owner, left := x.owner("k"), x.pttl(x.key("k"))
		x.again(release, strconv.FormatInt(next.Token(), 10))
		if now := x.owner("k"); now != owner || x.pttl(x.key("k")) < left-20_000 {
			x.Errorf("after a late release the owner is %q, not %q, for %d ms of %d", now, owner, x.pttl(x.key("k")), left)
		}
		x.unlock(next)
	})
}

// argNotAfter is where an acquire says until when it may run: after EVALSHA, the
// hash, the number of keys, two keys, owner, and TTL.
const argNotAfter = 7

// arguments are those of a request on the wire.
func arguments(text string) []any {
	var args []any
	for i, part := range strings.Split(text, "\r\n") {
		if i > 0 && i%2 == 0 {
			args = append(args, part)
		}
	}
	return args
}
