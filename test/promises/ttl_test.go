package promises

import (
	"errors"
	"fmt"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
)

// shortPause is less than the third of the TTL that a holder must survive.
const shortPause = 8 * time.Second

// To the store, a holder without a network is like a paused one. The fault run pauses real processes.
func TestContendedLeaseSurvivesSilentHolder(t *testing.T) {
	eachStore(t, waiting, func(s *site) {
		holder, link := s.remote()
		contendedLeaseSurvives(s, holder, func() { link.Silence(shortPause) })
	})
}

func TestContendedLeaseSurvivesPausedServer(t *testing.T) {
	eachStore(t, waiting|ownServers, func(s *site) {
		contendedLeaseSurvives(s, s.client(), func() { s.Pause(s, shortPause) })
	})
}

// contendedLeaseSurvives hands a lock to a client whose holds have been brief, and causes the fault at once.
func contendedLeaseSurvives(s *site, holder *holdfast.Client, fault func()) {
	ctx, rival := s.within(2*time.Minute), s.client()
	s.around(fault, func(k kind, fault func()) error {
		first, err := k.rival().lock(ctx, rival)
		if err != nil {
			return err
		}
		if err := k.other("brief").hold(ctx, holder, 0); err != nil {
			return err
		}
		handed := k.start(ctx, holder)
		time.Sleep(300 * time.Millisecond)
		if err := first.Unlock(); err != nil {
			return err
		}
		held := <-handed
		if held.err != nil {
			return held.err
		}
		if left := held.lease.Deadline().Sub(held.at); left < defaultTTL*2/3 && held.lease.SessionTimeout() == 0 {
			return fmt.Errorf("the lease starts with only %v left", left)
		}
		next := k.rival().start(ctx, rival)
		fault()
		time.Sleep(2 * time.Second)
		if len(next) > 0 {
			return fmt.Errorf("the rival's wait has ended with %v, and the holder's Check returns %v", (<-next).err, held.lease.Check())
		}
		return errors.Join(held.unlock(), (<-next).unlock())
	})
}

// A server's clock can be coarse, and its reply for a new name can differ from later ones. The
// margin of the default TTL would hide both.
func TestFirstHoldOutlastsItsLease(t *testing.T) {
	eachStore(t, waiting, func(s *site) {
		ctx, holder, rival := s.within(2*time.Minute), s.client(), s.client()
		s.eachKind(func(k kind) error {
			if k.mode == leader {
				return nil // A leader always renews.
			}
			for _, phase := range []time.Duration{200 * time.Millisecond, 500 * time.Millisecond, 800 * time.Millisecond} {
				k := k.other(phase.String())
				fixed := k
				fixed.ttl, fixed.noRenew = 5*time.Second, true
				time.Sleep(time.Until(time.Now().Truncate(time.Second).Add(time.Second + phase)))
				l, err := fixed.lock(ctx, holder)
				if err != nil {
					return err
				}
				time.Sleep(200 * time.Millisecond)
				next := <-k.rival().start(ctx, rival)
				if err := next.unlock(); err != nil {
					return err
				}
				if gap := next.at.Sub(l.Deadline()); gap < l.Margin() {
					return fmt.Errorf("the rival entered %v after the holder's deadline, want at least %v", gap, l.Margin())
				}
				_ = l.Unlock() // It is lost.
			}
			return nil
		})
	})
}
