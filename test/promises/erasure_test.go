package promises

import (
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/test/testutil/servertest"
)

func (s *site) needErase() {
	if s.erase == nil {
		exempt(s.T, "the store's locks last as long as its process")
	}
}

// Neither a release nor a renewal may bring a hold back.
func erasedHoldIsLost(s *site) {
	s.needErase()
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
}

// The holder may have renewed just before, and may never hear from the store again.
func waiterStaysOutAfterErasure(s *site) {
	s.needErase()
	ctx, holder := s.within(3*time.Minute), s.client()
	waiters := []*holdfast.Client{s.client(), s.client()}
	var erased time.Time
	s.around(func() { erased = time.Now(); s.erase() }, func(k kind, erase func()) error {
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
}

// The waiters arrive both during the work and after it.
func erasedMinimumHoldKeepsNobodyOut(s *site) {
	s.needErase()
	if s.noQueue {
		exempt(s.T, "the quarantine keeps all clients out")
	}
	ctx, holder := s.within(100*time.Second), s.client()
	var waiters sync.WaitGroup
	defer waiters.Wait()
	wait := func(k kind) {
		c := s.client()
		waiters.Go(func() {
			if err := k.hold(ctx, c, 0); err != nil {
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
}

// An operator's unlock must not be taken for a loss of data.
func forcedUnlockAdmitsWaiter(s *site) {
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
}
