package redisstore_test

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
	"github.com/holdfast-go/holdfast/store/redisstore"
)

// long is a TTL that is not over while a test waits: what happens before is not
// its doing.
var long = &holdfast.MutexOptions{TTL: 2 * limit}

// Each step finds its script gone, and works.
func TestScriptsForgotten(t *testing.T) {
	onEachLayout(t, redistest.Spec{}, func(s *site) {
		c, store := s.open(), s.store()
		step := func(what string, f func() error) {
			s.Helper()
			s.Do("SCRIPT", "FLUSH")
			if err := f(); err != nil {
				s.Errorf("%s: %v", what, err)
			}
		}
		var l *holdfast.Lease
		step("acquire", func() (err error) { l, err = c.Mutex("k", long).TryLock(s.Context()); return err })
		step("renew", func() error { return l.Extend(s.Context(), 3*limit) })
		step("inspect", func() error { _, err := c.Holder(s.Context(), "k"); return err })
		h := s.holding(store, "k")
		step("revoke", func() error { return store.Break(s.Context(), h.Name, h.Owner, h.Token, false) })
		step("release", l.Unlock)
		step("acquire again", func() (err error) { l, err = c.Mutex("k", nil).TryLock(s.Context()); return err })
		s.unlock(l)
	})
}

// Scripts vanish and connections break all the time: locks exclude, and are
// granted and freed.
func TestDisturbed(t *testing.T) {
	for _, command := range []string{"SCRIPT FLUSH", "CLIENT KILL TYPE pubsub", "CLIENT KILL TYPE normal"} {
		t.Run(command, func(t *testing.T) {
			onEachLayout(t, redistest.Spec{}, func(s *site) {
				clients := []*holdfast.Client{s.open(), s.open()}
				stop := s.disturb(command)
				defer stop()
				var work sync.WaitGroup
				var inside [2]atomic.Int32
				for _, c := range clients {
					for i := range 4 {
						work.Go(func() { s.enter(c, fmt.Sprint("k", i%2), &inside[i%2], rounds(t, 25)) })
					}
				}
				work.Wait()
			})
		})
	}
}

// disturb gives a command over and over, until stop.
func (s *site) disturb(command string) (stop func()) {
	ctx, cancel := context.WithCancel(s.Context())
	var g sync.WaitGroup
	g.Go(func() {
		for ctx.Err() == nil {
			if _, err := s.TryDo(list(command)...); err != nil {
				s.Error(err)
			}
			select {
			case <-ctx.Done():
			case <-time.After(10 * time.Millisecond):
			}
		}
	})
	return func() {
		cancel()
		g.Wait()
	}
}

// enter takes a lock n times, and sees whether it is alone inside.
func (s *site) enter(c *holdfast.Client, name string, inside *atomic.Int32, n int) {
	ctx, cancel := context.WithTimeout(s.Context(), 2*limit)
	defer cancel()
	for range n {
		l, err := c.Mutex(name, nil).Lock(ctx)
		if err != nil {
			s.Errorf("Lock: %v", err)
			return
		}
		if inside.Add(1) > 1 {
			s.Error("two are inside")
		}
		inside.Add(-1)
		if err := unlock(l); err != nil {
			s.Errorf("Unlock: %v", err)
		}
	}
}

// unlock unlocks until that is confirmed. Where replies are lost another may have
// entered by then.
func unlock(l *holdfast.Lease) error {
	err := l.Unlock()
	for errors.Is(err, holdfast.ErrUnavailable) {
		err = l.Unlock()
	}
	if errors.Is(err, holdfast.ErrUnknown) {
		return nil
	}
	return err
}

// A connection that breaks while a client opens says that the server cannot be
// reached: nothing was taken whose outcome could be unknown.
func TestOpenBroken(t *testing.T) {
	sharing(t, func(s *site) {
		link := redistest.NewLink(t, s.Addr())
		link.HoldReplies("replication")
		opened := make(chan error, 1)
		go func() {
			_, err := redisstore.Open(s.Context(), s.url(link.Addr()), nil)
			opened <- err
		}()
		link.WaitRequest(t, "replication")
		link.Reset()
		if err := <-opened; !errors.Is(err, holdfast.ErrUnavailable) || errors.Is(err, holdfast.ErrUnknown) {
			s.Errorf("Open: %v, want ErrUnavailable", err)
		}
	})
}

// A hundred names are waited for over one connection, which breaks just before
// they are freed. Each waiter gets its lock long before its holder's TTL.
func TestSubscriptionKilled(t *testing.T) {
	onEachLayout(t, redistest.Spec{}, func(s *site) {
		const waiters = 100
		a, b := s.open("peers=none"), s.open("peers=none")
		var held []*holdfast.Lease
		granted := make(chan error, waiters)
		for i := range waiters {
			name := fmt.Sprint("k", i)
			held = append(held, s.lock(a, name, long))
			go func() {
				l, err := b.Mutex(name, nil).Lock(s.Context())
				granted <- errors.Join(err, l.Unlock())
			}()
		}
		free := s.prefix + "*:hf:free"
		s.until("waiting", func() bool { return len(s.Do("PUBSUB", "CHANNELS", free).([]any)) == waiters })
		// The holder's client listens too, for operators, once it has held for a moment.
		if n := s.Do("CLIENT", "KILL", "TYPE", "pubsub").(int64); n > 2 {
			s.Errorf("%d connections wait for %d names, want one a client", n, waiters)
		}
		for _, l := range held {
			s.unlock(l)
		}
		late := time.After(limit)
		for i := range waiters {
			select {
			case err := <-granted:
				if err != nil {
					s.Error(err)
				}
			case <-late:
				s.Fatalf("%d of %d waiters got their lock within %v", i, waiters, limit)
			}
		}
	})
}

// After its connection broke, a waiter is woken by messages again.
func TestSubscriptionRestored(t *testing.T) {
	onEachLayout(t, redistest.Spec{}, func(s *site) {
		a, b := s.open("peers=none"), s.open("peers=none")
		l := s.lock(a, "k", long)
		channel := s.free("k")
		granted := make(chan error, 1)
		go func() {
			l, err := b.Mutex("k", nil).Lock(s.Context())
			granted <- errors.Join(err, l.Unlock())
		}()
		for range 3 {
			s.subscribed(channel)
			before := s.listeners()
			s.Do("CLIENT", "KILL", "TYPE", "pubsub")
			s.until("connected again", func() bool { now := s.listeners(); return now != "" && now != before })
		}
		s.subscribed(channel)
		s.quiet()
		s.unlock(l)
		select {
		case err := <-granted:
			if err != nil {
				s.Error(err)
			}
		case <-time.After(limit):
			s.Errorf("no message within %v", limit)
		}
	})
}

// listeners names the connections that listen.
func (s *site) listeners() (ids string) {
	s.Helper()
	for line := range strings.Lines(s.Do("CLIENT", "LIST", "TYPE", "pubsub").(string)) {
		id, _, _ := strings.Cut(line, " ")
		ids += id
	}
	return ids
}

// quiet waits until nobody polls.
func (s *site) quiet() {
	s.Helper()
	s.until("quiet", func() bool {
		s.ResetCommands()
		time.Sleep(time.Second)
		return s.Commands()["evalsha"] == 0
	})
}
