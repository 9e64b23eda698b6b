package promises

import (
	"errors"
	"fmt"
	"testing"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/admin"
	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
)

// Options.Timeout limits each request, and not a listing that takes many.
func TestLongListingFromADistance(t *testing.T) {
	eachStore(t, busy, func(s *site) {
		s.needQueue()
		const records = 300
		far, link := s.remote()
		ctx, near := s.within(3*time.Minute), s.client()
		var group errgroup.Group
		group.SetLimit(4)
		for i := range records {
			group.Go(func() error { return errorOf(near.Latch(fmt.Sprint(i), nil).Set(ctx, 1)) })
		}
		servertest.Check(s, group.Wait())
		link.Delay(400 * time.Millisecond)
		if all, err := admin.Of(far).Records(ctx); len(all) != records || err != nil {
			s.Errorf("Records returned %d of %d records, and %v", len(all), records, err)
		}
	})
}

// In virtual time, a goroutine that is left behind fails the scenario too.
func TestCloseLeavesNoConnection(t *testing.T) {
	eachStore(t, waiting, func(s *site) {
		c, link := s.remote()
		ctx, rival := s.within(time.Minute), s.client()
		s.eachKind(func(k kind) error {
			l, err := k.rival().lock(ctx, rival)
			if err != nil {
				return err
			}
			next := k.start(ctx, c)
			time.Sleep(time.Second)
			return errors.Join(l.Unlock(), (<-next).unlock())
		})
		servertest.Check(s, c.Close(ctx))
		time.Sleep(3 * time.Second)
		if n := link.Connections(); n > 0 {
			s.Errorf("%d connections are still open", n)
		}
	})
}

func TestUnknownLatchFailsAndOpenOneDoesNot(t *testing.T) {
	eachStore(t, waiting, func(s *site) {
		s.needQueue()
		ctx, latch := s.within(time.Minute), s.client().Latch("migrated", nil)
		want := holdfast.ErrNotHeld
		if s.Direct().Profile().Latches { // Redisson may have opened it.
			want = nil
		}
		for _, err := range []error{errorOf(latch.CountDown(ctx)), latch.Wait(ctx)} {
			if !errors.Is(err, want) {
				s.Errorf("before Set: got %v, want %v", err, want)
			}
		}
		servertest.Check(s, errorOf(latch.Set(ctx, 0)))
		servertest.Check(s, errors.Join(errorOf(latch.CountDown(ctx)), latch.Wait(ctx)))
	})
}
