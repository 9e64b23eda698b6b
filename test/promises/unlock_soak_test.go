//go:build soak && unix

package promises

import (
	"errors"
	"fmt"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/admin"
	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
	"github.com/holdfast-go/holdfast/test/harness/stores"
)

func TestUnlockAfterALostReply(t *testing.T) {
	inRealTime(t, waiting, "", func(s *site) {
		t := s.T
		linked, links := s.Linked()
		ctx, other := t.Context(), s.client()
		for _, k := range s.kinds() {
			if k.mode == leader || k.mode == fair {
				continue // They are released as a mutex is.
			}
			for _, awaited := range []bool{false, true} {
				k, c := k.other(fmt.Sprint(awaited)), linked.Client(t, nil)
				warm, err := k.lock(ctx, c) // so that the release needs no other request first
				servertest.Check(t, errors.Join(err, warm.Unlock()))
				l, err := k.lock(ctx, c)
				servertest.Check(t, err)
				next := make(chan *holdfast.Lease, 1)
				if awaited {
					go func() {
						l, _ := k.rival().lock(ctx, other)
						next <- l
					}()
				}
				time.Sleep(300 * time.Millisecond)
				links.Each(func(link *servertest.Link) { link.DropReplies() })
				first := make(chan error, 1)
				go func() { first <- l.Unlock() }()
				time.Sleep(500 * time.Millisecond)
				if s.Store.Has(stores.Conditional) {
					// On a healed link, the first Unlock would read the outcome and succeed.
					links.Each((*servertest.Link).Refuse)
					links.Each((*servertest.Link).Reset)
					testutil.Eventually(t, "Unlock returns", func() bool { return len(first) > 0 })
				}
				links.Each((*servertest.Link).Heal)
				err = testutil.Receive(t, "Unlock", first)
				if !errors.Is(err, holdfast.ErrUnavailable) || errors.Is(err, holdfast.ErrUnknown) {
					t.Errorf("%s: the first Unlock returned %v, want only ErrUnavailable", k.name, err)
				}
				testutil.Eventually(t, "the store replies", func() bool {
					err = l.Unlock()
					return !errors.Is(err, holdfast.ErrUnavailable)
				})
				// The waiter may have got the lock through the release, or before it.
				if err != nil && !(awaited && errors.Is(err, holdfast.ErrUnknown)) {
					t.Errorf("%s: the repeated Unlock returned %v", k.name, err)
				}
				if awaited {
					servertest.Check(t, testutil.Receive(t, "the waiter's lease", next).Unlock())
				}
			}
		}
	})
}

func TestReleaseOfAnAdoptedHandleAfterALostReply(t *testing.T) {
	inRealTime(t, waiting, "", func(s *site) {
		t := s.T
		linked, links := s.Linked()
		ctx, c := t.Context(), linked.Client(t, nil)
		if !admin.Of(c).CanDetach() {
			t.Skip("not applicable: the store cannot detach locks")
		}
		l, err := c.Mutex("k", nil).Lock(ctx)
		servertest.Check(t, err)
		h, err := l.Detach(ctx)
		servertest.Check(t, err)
		adopted, err := s.client().Adopt(ctx, h, nil)
		servertest.Check(t, err)
		links.Each(func(link *servertest.Link) { link.DropReplies() })
		time.AfterFunc(500*time.Millisecond, func() { links.Each((*servertest.Link).Heal) })
		if err := c.Release(ctx, h); !errors.Is(err, holdfast.ErrUnknown) && !errors.Is(err, holdfast.ErrLost) {
			t.Errorf("Release returned %v, want ErrUnknown or ErrLost", err)
		}
		servertest.Check(t, adopted.Unlock())
	})
}
