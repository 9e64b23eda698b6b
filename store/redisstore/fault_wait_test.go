package redisstore_test

import (
	"context"
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
	"github.com/holdfast-go/holdfast/store/redisstore"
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
		t.Run(how, func(t *testing.T) {
			t.Parallel()
			told := make(chan holdfast.EventKind, 100)
			x := newRig(t, setup{observer: func(_ context.Context, e holdfast.Event) {
				if e.Kind == holdfast.SubscriptionDown || e.Kind == holdfast.SubscriptionUp {
					told <- e.Kind
				}
			}})
			l := x.lock(x.other, "k", &holdfast.MutexOptions{TTL: time.Hour})
			test.before(x)
			var next *holdfast.Lease
			lock := begin(func() (err error) { next, err = x.c.Mutex("k", nil).Lock(t.Context()); return err })
			x.subscribed(x.channel("k"))
			x.looked("k")
			test.lose(x, l)
			x.must(x.result("Lock", lock))
			x.unlock(next)
			x.link.Heal()
			if !test.told {
				return
			}
			for _, want := range []holdfast.EventKind{holdfast.SubscriptionDown, holdfast.SubscriptionUp} {
				select {
				case got := <-told:
					if got != want {
						t.Errorf("told %v, want %v", got, want)
					}
				case <-time.After(limit):
					t.Fatalf("not told: %v", want)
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
		return x.c.Do(t.Context(), "k", func(context.Context, *holdfast.Lease) error { return nil })
	})
	x.link.WaitRequest(t, "subscribe")
	x.Do("CONFIG", "SET", "lua-time-limit", 1)
	script := begin(func() error { _, err := x.TryDo("EVAL", "while true do end", 0); return err })
	x.until("busy", func() bool { _, err := x.TryDo("TIME"); return err != nil })
	x.link.Let()
	x.link.WaitReply(t, "subscribe")
	x.Do("SCRIPT", "KILL")
	<-script
	x.subscribed(x.channel("k"))
	x.unlock(l)
	x.must(x.result("Do", next))
}

// looked waits until a waiter has asked again after it subscribed, and sleeps.
func (x *rig) looked(name string) {
	x.Helper()
	var acquires []string
	x.until("asked twice", func() bool {
		acquires = x.link.Requests(x.wire(x.acquire, name))
		return len(acquires) >= 2
	})
	x.link.WaitReply(x.T, acquires[1])
}

// TestFaultChannelRefused: a user who may not hear of forced releases is woken all the
// same, and need not poll.
func TestFaultChannelRefused(t *testing.T) {
	t.Parallel()
	spec := redistest.Spec{ACL: []string{
		"app on nopass ~* &redisson_lock__channel:* +@all",
		"deaf on nopass ~* resetchannels +@all",
	}}
	s := newSite(t, redistest.Start(t, spec), redisstore.HashLayout)
	down := make(chan error, 10)
	c := reach(t, s.url("app:x@"+s.Addr()), &holdfast.Options{Observer: func(_ context.Context, e holdfast.Event) {
		if e.Kind == holdfast.SubscriptionDown {
			down <- e.Err
		}
	}})
	defer c.Close(t.Context())
	l := s.lock(s.open(), "k", long)
	next := begin(func() error {
		return c.Do(t.Context(), "k", func(context.Context, *holdfast.Lease) error { return nil })
	})
	s.subscribed(s.channel("k"))
	other := s.lock(c, "other", long) // of which the client wants to hear if it is taken away
	if err := <-down; !errors.Is(err, holdfast.ErrRefused) {
		t.Errorf("the subscription failed: %v", err)
	}
	s.Do("CLIENT", "KILL", "TYPE", "pubsub") // after which it asks for both channels at once
	s.subscribed(s.channel("k"))
	deaf := s.openAt("deaf:x@" + s.Addr())
	ctx, leave := context.WithCancel(t.Context())
	left := begin(func() error {
		_, err := deaf.Mutex("k", long).Lock(ctx)
		return err
	})
	asked := s.Monitor()
	looks := map[string]int{}
	s.until("who hears nothing has looked again and again", func() bool {
		for _, command := range asked.Seen() {
			for _, x := range []*holdfast.Client{c, deaf} {
				if command.From != "lua" && slices.ContainsFunc(command.Args, func(arg string) bool { return strings.HasPrefix(arg, x.ID()+":") }) {
					looks[x.ID()]++
				}
			}
		}
		return looks[deaf.ID()] >= 6
	})
	if n := looks[c.ID()]; n > 2 { // one may have been under way
		t.Errorf("the waiter who hears of releases polls, too: %d times", n)
	}
	leave()
	<-left
	s.unlock(other)
	s.unlock(l)
	if err := <-next; err != nil {
		t.Error(err)
	}
}
