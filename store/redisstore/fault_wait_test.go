package redisstore_test

import (
	"context"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/testutil"
)

// TestFaultSubscriptionLost: a waiter whose subscription breaks, does not come
// about, or is dead without anybody knowing, gets the lock when it is free, long
// before the holder's TTL.
func TestFaultSubscriptionLost(t *testing.T) {
	t.Parallel()
	for how, test := range map[string]struct {
		before func(*rig) // the wait
		lose   func(*rig, *holdfast.Lease)
		told   bool
	}{
		"reset": {func(*rig) {}, func(x *rig, l *holdfast.Lease) {
			x.link.Reset()
			x.unlock(l)
		}, true},
		"killed by the server": {func(*rig) {}, func(x *rig, l *holdfast.Lease) {
			x.Do("CLIENT", "KILL", "TYPE", "pubsub")
			x.unlock(l)
		}, true},
		"never confirmed": {func(x *rig) { x.link.DropReplies("subscribe") }, func(x *rig, l *holdfast.Lease) {
			x.unlock(l)
		}, false},
		"not renewed": {func(*rig) {}, func(x *rig, l *holdfast.Lease) {
			x.link.Record()
			x.link.HoldRequests("subscribe")
			x.link.Reset()
			x.link.WaitRequest(x.T, "subscribe")
			x.unlock(l)
		}, true},
		"half open": {func(*rig) {}, func(x *rig, l *holdfast.Lease) {
			x.link.DropReplies()
			x.unlock(l)
			x.link.WaitLoss(x.T, x.channel("k"))
			x.link.Let() // but for the connection that has lost the message
		}, true},
	} {
		if how == "half open" && !testutil.Soak { // noticed by a ping after ten idle seconds
			continue
		}
		t.Run(how, func(t *testing.T) {
			t.Parallel()
			told := make(chan holdfast.EventKind, 100)
			x := newRig(t, setup{timeout: 5 * time.Second, observer: func(_ context.Context, e holdfast.Event) {
				if e.Kind == holdfast.SubscriptionDown || e.Kind == holdfast.SubscriptionUp {
					told <- e.Kind
				}
			}})
			l := x.lock(x.other, "k", &holdfast.MutexOptions{TTL: time.Hour})
			test.before(x)
			var next *holdfast.Lease
			lock := begin(func() (err error) { next, err = x.c.Mutex("k", nil).Lock(within(t)); return err })
			x.subscribed(x.channel("k"))
			x.looked("k")
			test.lose(x, l)
			x.must(testutil.Receive(x, "Lock", lock))
			x.unlock(next)
			x.link.Heal()
			if !test.told {
				return
			}
			// The client subscribes again only while a call waits, and the first
			// call may have got the lock by polling.
			x.lock(x.other, "k", long)
			begin(func() error { return x.c.Do(t.Context(), "k", nothingToDo) })
			for _, want := range []holdfast.EventKind{holdfast.SubscriptionDown, holdfast.SubscriptionUp} {
				if got := testutil.Receive(t, "a subscription event", told); got != want {
					t.Errorf("told %v, want %v", got, want)
				}
			}
		})
	}
}

// TestFaultSubscriptionRefused: a subscription that is refused since somebody's script
// runs too long comes about when that has ended.
func TestFaultSubscriptionRefused(t *testing.T) {
	t.Parallel()
	x := newRig(t, setup{})
	l := x.lock(x.other, "k", &holdfast.MutexOptions{TTL: time.Hour})
	x.link.HoldRequests("subscribe")
	next := begin(func() error {
		return x.c.Do(within(t), "k", func(context.Context, *holdfast.Lease) error { return nil })
	})
	x.link.WaitRequest(t, "subscribe")
	x.Do("CONFIG", "SET", "lua-time-limit", 1)
	script := begin(func() error { _, err := x.TryDo("EVAL", "while true do end", 0); return err })
	testutil.Eventually(x, "busy", func() bool { _, err := x.TryDo("TIME"); return err != nil })
	x.link.Let()
	x.link.WaitReply(t, "subscribe")
	x.Do("SCRIPT", "KILL")
	<-script
	x.subscribed(x.channel("k"))
	x.unlock(l)
	x.must(testutil.Receive(x, "Do", next))
}

// looked waits until a waiter has asked again after it subscribed, and sleeps.
func (x *rig) looked(name string) {
	x.Helper()
	var acquires []string
	testutil.Eventually(x, "asked twice", func() bool {
		acquires = x.link.Requests(x.wire(x.acquire, name))
		return len(acquires) >= 2
	})
	x.link.WaitReply(x.T, acquires[1])
}
