package redisstore_test

import (
	"errors"
	"fmt"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
	"github.com/holdfast-go/holdfast/store/redisstore"
)

// long is a TTL that is not over while a test waits: what happens before is not
// its doing.
var long = &holdfast.MutexOptions{TTL: 10 * time.Minute}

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
		step("renew", func() error { return l.Extend(s.Context(), time.Hour) })
		step("inspect", func() error { _, err := c.Holder(s.Context(), "k"); return err })
		h := s.holding(store, "k")
		step("revoke", func() error { return store.Break(s.Context(), h.Name, h.Owner, h.Token, false) })
		step("release", l.Unlock)
		step("acquire again", func() (err error) { l, err = c.Mutex("k", nil).TryLock(s.Context()); return err })
		s.unlock(l)
	})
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
			_, err := redisstore.Open(s.Context(), s.url(link.Addr(), "timeout=4s"), nil)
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
		testutil.Eventually(s, "waiting", func() bool { return len(s.Do("PUBSUB", "CHANNELS", free).([]any)) == waiters })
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
