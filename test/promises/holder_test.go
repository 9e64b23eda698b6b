package promises

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/driver"
)

// A holder with this TTL is silent from 15 s after its last renewal.
const silenceTTL = 30 * time.Second

// showsRenewals reports whether the store has a time left for each hold.
func (s *site) showsRenewals() bool { return !s.Direct().Profile().Has(driver.SessionTTL) }

func TestHolderThatStopsRenewingIsSilent(t *testing.T) {
	eachStore(t, waiting|longTTL, func(s *site) {
		if !s.showsRenewals() {
			s.Skip("not applicable: the store does not show renewals")
		}
		ctx, holder, operator := s.within(time.Minute), s.Client(), s.client()
		cutOff := func() {
			holder.Net.Partition(nil)
			time.Sleep(silenceTTL * 3 / 4)
		}
		s.around(cutOff, func(k kind, fault func()) error {
			k.ttl = silenceTTL
			l, err := k.lock(ctx, holder.Client)
			if err != nil {
				return err
			}
			holder.Track(l)
			granted := time.Now()
			fault()
			h, err := operator.Holder(ctx, k.name)
			if err != nil {
				return err
			}
			if h.PID != os.Getpid() || h.SilentSince.Sub(granted).Abs() > 5*time.Second { // S3 has a coarse clock
				return fmt.Errorf("got %+v, want this process, silent since %v", h, granted)
			}
			return nil
		})
	})
}

func TestLiveHolderIsNeverSilent(t *testing.T) {
	eachStore(t, waiting|longTTL, func(s *site) {
		ctx, holder, operator := s.within(2*time.Minute), s.Client(), s.client()
		holder.Lock("long", &holdfast.MutexOptions{TTL: time.Hour})
		holder.Lock("not renewed", &holdfast.MutexOptions{TTL: silenceTTL, NoRenew: true})
		holder.Lock("at least", &holdfast.MutexOptions{TTL: silenceTTL / 4, AtLeast: silenceTTL})
		s.Unlock(holder.Lock("resting", &holdfast.MutexOptions{AtLeast: silenceTTL}))
		names := []string{"long", "not renewed", "at least", "resting"}
		if s.Direct().Profile().Transfers {
			if _, err := holder.Lock("detached", &holdfast.MutexOptions{TTL: silenceTTL}).Detach(ctx); err != nil {
				s.Fatal(err)
			}
			names = append(names, "detached")
		}
		for _, k := range s.kinds() {
			k.ttl = silenceTTL
			l, err := k.lock(ctx, holder.Client)
			if err != nil {
				s.Fatal(err)
			}
			holder.Track(l)
			names = append(names, k.name)
		}
		for end := time.Now().Add(silenceTTL); time.Now().Before(end); time.Sleep(time.Second) {
			for _, name := range names {
				if h, _ := operator.Holder(ctx, name); !h.SilentSince.IsZero() {
					s.Fatalf("a live holder is silent: %+v", h)
				}
			}
		}
	})
}

// The holder has had no time to list its lock anywhere.
func TestKilledHolderIsNamedUntilItsLockExpires(t *testing.T) {
	const ttl = 80 * time.Second
	inRealTime(t, waiting|longTTL, "process", func(s *site) {
		if !s.showsRenewals() || s.Store.Name == "sqlite" {
			s.Skip("not applicable: the lock ends with its holder's process or session")
		}
		ctx, operator, p := s.within(2*ttl), s.client(), s.Process()
		p.Want("ok", "lock item %v", ttl)
		killed := time.Now()
		p.Kill()
		go operator.Mutex("item", nil).Do(ctx, func(context.Context, *holdfast.Lease) error { return nil })
		for _, after := range []time.Duration{13 * time.Second, 45 * time.Second, 64 * time.Second, 72 * time.Second} {
			time.Sleep(time.Until(killed.Add(after)))
			h, err := operator.Holder(ctx, "item")
			all, listErr := operator.Holders(ctx)
			if err := errors.Join(err, listErr); err != nil || len(all) != 1 {
				s.Fatalf("after %v: %d holders are listed, with the error %v", after, len(all), err)
			}
			unnamed := func(h holdfast.Holder) bool { return h.Host == "" || h.PID == 0 || h.Program == "" }
			if slices.ContainsFunc(append(all, h), unnamed) {
				s.Errorf("after %v, a holder has no name: %+v, %+v", after, h, all)
			}
			if silent := !h.SilentSince.IsZero(); silent != (after > ttl/2) {
				s.Errorf("after %v, silent is %t: %+v", after, silent, h)
			}
		}
	})
}

func TestWaitThatTimesOutNamesTheHolder(t *testing.T) {
	eachStore(t, waiting, func(s *site) {
		ctx, holder, waiter := s.within(time.Minute), s.Deployment.Client(s, &holdfast.Options{Label: "refunds"}), s.client()
		s.eachKind(func(k kind) error {
			l, err := k.lock(ctx, holder)
			if err != nil {
				return err
			}
			defer l.Unlock()
			limited := k.rival()
			limited.wait = 3 * time.Second
			_, byWait := limited.lock(ctx, waiter)
			_, byDeadline := k.rival().lock(s.within(3*time.Second), waiter)
			for _, err := range []error{byWait, byDeadline} {
				if held, ok := errors.AsType[*holdfast.HeldError](err); !ok || held.PID != os.Getpid() || held.Label != "refunds" {
					return fmt.Errorf("the error does not name the holder: %w", err)
				}
			}
			return nil
		})
	})
}
