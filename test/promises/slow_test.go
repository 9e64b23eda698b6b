package promises

import (
	"context"
	"errors"
	"fmt"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/admin"
	"github.com/holdfast-go/holdfast/test/harness/stores"
)

func TestLeaseSurvivesSlowReplies(t *testing.T) {
	eachStore(t, waiting, func(s *site) {
		leaseSurvives(s, func(link stores.Link) {
			time.Sleep(2 * time.Second)
			link.Delay(5 * time.Second)
			time.Sleep(time.Minute)
			link.Delay(0)
			time.Sleep(6 * time.Second)
		})
	})
}

// A client that waits for slow replies must not wait on a dead connection until the deadline.
func TestLeaseSurvivesDeadConnections(t *testing.T) {
	eachStore(t, waiting, func(s *site) {
		leaseSurvives(s, func(link stores.Link) {
			time.Sleep(2 * time.Second)
			link.Forget()
			time.Sleep(defaultTTL + 5*time.Second)
		})
	})
}

// leaseSurvives gives each holder a client of its own, as the command does.
func leaseSurvives(s *site, fault func(stores.Link)) {
	d, link := s.Remote(s)
	holders := map[kind]*holdfast.Client{}
	for _, k := range s.kinds() {
		holders[k] = d.Client(s, nil)
	}
	ctx, rival := s.within(3*time.Minute), s.client()
	s.around(func() { fault(link) }, func(k kind, fault func()) error {
		l, err := k.lock(ctx, holders[k])
		if err != nil {
			return err
		}
		next := k.rival().start(ctx, rival)
		fault()
		if err := l.Check(); err != nil {
			return err
		}
		if len(next) > 0 {
			return fmt.Errorf("the rival's wait has ended with %v", (<-next).err)
		}
		return errors.Join(l.Unlock(), (<-next).unlock())
	})
}

// Each call starts while the server asks for a retry.
func TestCallsOutlastPassingRefusal(t *testing.T) {
	eachStore(t, waiting|ownServers, func(s *site) {
		const refusal = 300 * time.Millisecond
		ctx := s.within(2 * time.Minute)
		d, refuse := s.Refusing(s)
		check := func(call string, err error) {
			if err != nil {
				s.Fatalf("%s: %v", call, err)
			}
		}
		refuse(refusal)
		c := d.Client(s, nil)
		for _, k := range s.kinds() {
			_, try := k.calls(c)
			refuse(refusal)
			l, err := try(ctx)
			check("the attempt of "+k.name, err)
			refuse(refusal)
			check("Unlock of "+k.name, l.Unlock())
		}
		l, err := c.Mutex("held", nil).Lock(ctx)
		check("Lock", err)
		h, err := c.Holder(ctx, "held")
		check("Holder", err)
		calls := map[string]func(context.Context) error{
			"Ping":    c.Ping,
			"Holder":  func(ctx context.Context) error { return errorOf(c.Holder(ctx, "held")) },
			"Holders": func(ctx context.Context) error { return errorOf(c.Holders(ctx)) },
			"Records": func(ctx context.Context) error { return errorOf(admin.Of(c).Records(ctx)) },
			"Extend":  func(ctx context.Context) error { return l.Extend(ctx, time.Minute) },
		}
		if !s.noQueue {
			calls["Waiters"] = func(ctx context.Context) error { return errorOf(c.Waiters(ctx, "held")) }
			calls["Latch.Set"] = func(ctx context.Context) error { return errorOf(c.Latch("latch", nil).Set(ctx, 1)) }
		}
		for name, call := range calls {
			refuse(refusal)
			check(name, call(ctx))
		}
		refuse(refusal)
		check("Revoke", c.Revoke(ctx, h, nil))
		check("Unlock", l.Unlock())
	})
}

func errorOf[T any](_ T, err error) error { return err }
