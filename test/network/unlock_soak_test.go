//go:build soak && unix

package network

import (
	"context"
	"errors"
	"fmt"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/test/testutil"
	"github.com/holdfast-go/holdfast/test/testutil/servertest"
	"github.com/holdfast-go/holdfast/test/testutil/stores"
)

type lockFunc func(context.Context, *holdfast.Client, string) (*holdfast.Lease, error)

func lockMutex(ctx context.Context, c *holdfast.Client, name string) (*holdfast.Lease, error) {
	return c.Mutex(name, nil).Lock(ctx)
}

func lockWriter(ctx context.Context, c *holdfast.Client, name string) (*holdfast.Lease, error) {
	return c.RWMutex(name, nil).Lock(ctx)
}

func lockReader(ctx context.Context, c *holdfast.Client, name string) (*holdfast.Lease, error) {
	return c.RWMutex(name, nil).RLock(ctx)
}

func lockPermit(ctx context.Context, c *holdfast.Client, name string) (*holdfast.Lease, error) {
	return c.Semaphore(name, 1, nil).Acquire(ctx, 1)
}

func TestUnlockAfterALostReply(t *testing.T) {
	eachStore(t, func(t *testing.T, d *deployment) {
		ctx, other := t.Context(), open(t, d.direct, nil)
		for kind, locks := range map[string][2]lockFunc{
			"mutex": {lockMutex, lockMutex}, "write": {lockWriter, lockReader},
			"read": {lockReader, lockWriter}, "permit": {lockPermit, lockPermit},
		} {
			if kind != "mutex" && other.Store() == "quorum" {
				continue
			}
			for _, awaited := range []bool{false, true} {
				name, c := fmt.Sprint(kind, awaited), open(t, d.linked, nil)
				warm, err := locks[0](ctx, c, name) // so that the release needs no other request first
				servertest.Check(t, errors.Join(err, warm.Unlock()))
				l, err := locks[0](ctx, c, name)
				servertest.Check(t, err)
				next := make(chan *holdfast.Lease, 1)
				if awaited {
					go func() {
						l, _ := locks[1](ctx, other, name)
						next <- l
					}()
				}
				time.Sleep(300 * time.Millisecond)
				d.eachLink(func(link *servertest.Link) { link.DropReplies() })
				first := make(chan error, 1)
				go func() { first <- l.Unlock() }()
				time.Sleep(500 * time.Millisecond)
				if d.store.Has(stores.Conditional) {
					// On a healed link, the first Unlock would read the outcome and succeed.
					d.eachLink((*servertest.Link).Refuse)
					d.eachLink((*servertest.Link).Reset)
					testutil.Eventually(t, "Unlock returns", func() bool { return len(first) > 0 })
				}
				d.eachLink((*servertest.Link).Heal)
				err = testutil.Receive(t, "Unlock", first)
				if !errors.Is(err, holdfast.ErrUnavailable) || errors.Is(err, holdfast.ErrUnknown) {
					t.Errorf("%s: the first Unlock returned %v, want only ErrUnavailable", name, err)
				}
				testutil.Eventually(t, "the store replies", func() bool {
					err = l.Unlock()
					return !errors.Is(err, holdfast.ErrUnavailable)
				})
				// The waiter may have got the lock through the release, or before it.
				if err != nil && !(awaited && errors.Is(err, holdfast.ErrUnknown)) {
					t.Errorf("%s: the repeated Unlock returned %v", name, err)
				}
				if awaited {
					servertest.Check(t, testutil.Receive(t, "the waiter's lease", next).Unlock())
				}
			}
		}
	})
}

func TestReleaseOfAnAdoptedHandleAfterALostReply(t *testing.T) {
	eachStore(t, func(t *testing.T, d *deployment) {
		ctx, c := t.Context(), open(t, d.linked, nil)
		if !c.CanDetach() {
			t.Skip("not applicable: the store cannot detach locks")
		}
		l, err := lockMutex(ctx, c, "k")
		servertest.Check(t, err)
		h, err := l.Detach(ctx)
		servertest.Check(t, err)
		adopted, err := open(t, d.direct, nil).Adopt(ctx, h, nil)
		servertest.Check(t, err)
		d.eachLink(func(link *servertest.Link) { link.DropReplies() })
		time.AfterFunc(500*time.Millisecond, func() { d.eachLink((*servertest.Link).Heal) })
		if err := c.Release(ctx, h); !errors.Is(err, holdfast.ErrUnknown) && !errors.Is(err, holdfast.ErrLost) {
			t.Errorf("Release returned %v, want ErrUnknown or ErrLost", err)
		}
		servertest.Check(t, adopted.Unlock())
	})
}
