package promises

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
	"github.com/holdfast-go/holdfast/test/harness/stores"
)

func (s *site) erase() { s.Erase(s) }

// unreachable returns a client, and a function after which that client can place no stand-in on Redis.
// On the other stores, a holder does nothing for its waiters, so the function has no effect.
func (s *site) unreachable() (c *holdfast.Client, cutOff func()) {
	if !s.Store.Has(stores.Volatile) || s.Store.Has(stores.Quorum) {
		return s.client(), func() {}
	}
	d := s.Deployment
	url, links := d.Link(s)
	d.URL = url
	return d.Client(s, nil), func() { links[0].Refuse(); links[0].Reset() }
}

// Neither a release nor a renewal may bring a hold back.
func TestErasedHoldIsLost(t *testing.T) {
	eachStore(t, waiting, func(s *site) {
		s.Store.Need(s, stores.Erasure)
		ctx, c := s.within(2*time.Minute), s.client()
		s.around(s.erase, func(k kind, erase func()) error {
			released, err1 := k.other("released").lock(ctx, c)
			renewed, err2 := k.lock(ctx, c)
			if err := errors.Join(err1, err2); err != nil {
				return err
			}
			erase()
			if err := released.Unlock(); !errors.Is(err, holdfast.ErrLost) {
				return fmt.Errorf("Unlock returned %v, want ErrLost", err)
			}
			time.Sleep(defaultTTL)
			if err := renewed.Check(); !errors.Is(err, holdfast.ErrLost) {
				return fmt.Errorf("after a TTL, Check returned %v, want ErrLost", err)
			}
			return nil
		})
	})
}

// The holder may have renewed just before, and may never hear from the store again.
func TestWaiterStaysOutAfterErasure(t *testing.T) {
	eachStore(t, waiting, func(s *site) {
		s.Store.Need(s, stores.Erasure)
		ctx := s.within(3 * time.Minute)
		holder, cutOff := s.unreachable()
		waiters := []*holdfast.Client{s.client(), s.client()}
		var erased time.Time
		s.around(func() { cutOff(); erased = time.Now(); s.erase() }, func(k kind, erase func()) error {
			l, err := k.rival().lock(ctx, holder)
			if err != nil {
				return err
			}
			results := make(chan error, len(waiters))
			over := make(chan struct{})
			for _, c := range waiters {
				go func() {
					e := <-k.start(ctx, c)
					<-over
					switch err, after := e.unlock(), e.at.Sub(erased); {
					case errors.Is(err, holdfast.ErrNoQuorum): // The quarantine outlasts its Patience.
						results <- nil
					case err != nil:
						results <- err
					case after < defaultTTL:
						results <- fmt.Errorf("a waiter entered %v after the erasure", after)
					case e.lease.Token() <= l.Token():
						results <- fmt.Errorf("the token went from %d to %d", l.Token(), e.lease.Token())
					default:
						results <- nil
					}
				}()
			}
			time.Sleep(5 * time.Second)
			erase()
			close(over)
			return errors.Join(<-results, <-results)
		})
	})
}

// A holder that shares the lock and stops in time says nothing about the others.
func TestWaiterStaysOutAfterErasureWhileAnySharerMayWork(t *testing.T) {
	eachStore(t, waiting, func(s *site) {
		s.Store.Need(s, stores.Erasure)
		s.needKind(driver.Read)
		ctx, near := s.within(3*time.Minute), s.client()
		far, cutOff := s.unreachable()
		waiter, link := s.remote()
		// On Redis, the waiter's next request must find the stand-in, and not an empty store.
		fault := func() {
			cutOff()
			var silence sync.WaitGroup
			silence.Go(func() { link.Silence(2 * time.Second) })
			time.Sleep(100 * time.Millisecond)
			s.erase()
			silence.Wait()
		}
		s.around(fault, func(k kind, erase func()) error {
			if k.mode != reader && k.mode != permit {
				return nil
			}
			stopping, err1 := k.lock(ctx, near)
			working, err2 := k.lock(ctx, far)
			if err := errors.Join(err1, err2); err != nil {
				return err
			}
			next := k.rival().start(ctx, waiter)
			time.Sleep(5 * time.Second)
			erase()
			time.Sleep(4 * time.Second)
			_ = stopping.Unlock() // The lease is lost.
			e := <-next
			if e.err == nil && working.Check() == nil {
				s.Errorf("%s: the waiter entered %v before the other holder's deadline", k.name, working.Deadline().Sub(e.at))
			}
			return e.unlock()
		})
	})
}

// The waiters arrive both during the work and after it.
func TestErasedMinimumHoldKeepsNobodyOut(t *testing.T) {
	eachStore(t, waiting, func(s *site) {
		s.Store.Need(s, stores.Erasure)
		ctx, abort := context.WithCancel(s.within(100 * time.Second))
		var waiters sync.WaitGroup
		defer waiters.Wait()
		defer abort() // If the setup fails, the locks are never erased.
		holder := s.client()
		wait := func(k kind) {
			c := s.client()
			waiters.Go(func() {
				if err := k.hold(ctx, c, 0); err != nil && ctx.Err() != context.Canceled {
					s.Errorf("%s: %v", k.name, err)
				}
			})
			time.Sleep(time.Second)
		}
		for _, k := range []kind{{name: "mutex", mode: mutex, ttl: time.Hour}, {name: "fair", mode: fair, ttl: time.Hour}} {
			l, err := holder.Mutex(k.name, &holdfast.MutexOptions{AtLeast: time.Hour}).Lock(ctx)
			servertest.Check(s, err)
			wait(k)
			wait(k)
			servertest.Check(s, l.Unlock())
			wait(k)
		}
		time.Sleep(5 * time.Second)
		s.erase()
		waiters.Wait()
	})
}

// A waiter that has seen a minimum hold must notice when another waiter starts to work.
func TestHolderAfterMinimumHoldIsProtected(t *testing.T) {
	eachStore(t, waiting, func(s *site) {
		s.Store.Need(s, stores.Erasure)
		ctx, holder := s.within(3*time.Minute), s.client()
		waiters := []*holdfast.Client{s.client(), s.client(), s.client()}
		entered := make(chan entry, 4*len(waiters))
		for _, k := range []kind{{name: "mutex", mode: mutex}, {name: "fair", mode: fair}} {
			for _, atLeast := range []time.Duration{3 * time.Second, time.Hour} {
				k := k.other(atLeast.String())
				l, err := holder.Mutex(k.name, &holdfast.MutexOptions{AtLeast: atLeast}).Lock(ctx)
				servertest.Check(s, err)
				servertest.Check(s, l.Unlock())
				for _, c := range waiters {
					go func() { entered <- <-k.start(ctx, c) }()
				}
				if atLeast == time.Hour {
					time.Sleep(2 * time.Second)
					h, err := holder.Holder(ctx, k.name)
					servertest.Check(s, err)
					servertest.Check(s, holder.Revoke(ctx, h, &holdfast.RevokeOptions{Now: true}))
				}
				working := <-entered
				servertest.Check(s, working.err)
				defer working.unlock()
			}
		}
		time.Sleep(3 * time.Second)
		erased := time.Now()
		s.erase()
		select {
		case e := <-entered:
			s.Errorf("a wait ended %v after the erasure, with the error %v", e.at.Sub(erased), e.unlock())
		case <-time.After(time.Until(erased.Add(defaultTTL / 2))):
		}
	})
}

// An operator's unlock must not be taken for a loss of data.
func TestForcedUnlockAdmitsWaiter(t *testing.T) {
	eachStore(t, waiting, func(s *site) {
		ctx, holder, waiter, operator := s.within(2*time.Minute), s.client(), s.client(), s.client()
		s.eachKind(func(k kind) error {
			l, err := k.rival().lock(ctx, holder)
			if err != nil {
				return err
			}
			defer l.Unlock()
			next := k.start(ctx, waiter)
			time.Sleep(3 * time.Second)
			h, err := operator.Holder(ctx, k.name)
			if err == nil {
				err = operator.Revoke(ctx, h, &holdfast.RevokeOptions{Now: true})
			}
			if err != nil {
				return err
			}
			freed, e := time.Now(), <-next
			if waited := e.at.Sub(freed); waited > 6*time.Second {
				return fmt.Errorf("the waiter needed another %v", waited)
			}
			return e.unlock()
		})
	})
}
