package deadlock_test

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/driver/drivertest"
	"github.com/holdfast-go/holdfast/internal/admin"
	"github.com/holdfast-go/holdfast/internal/deadlock"
)

const (
	report = holdfast.ReportDeadlocks
	brk    = holdfast.BreakDeadlocks
)

// ring starts a client for each policy. Client i holds lock i, and after i+1 seconds waits
// for the next.
func (e *env) ring(policies ...holdfast.DeadlockPolicy) (clients []*client) {
	for i, policy := range policies {
		c := e.open(fmt.Sprint("client", i), policy)
		e.nest(c.mutex(fmt.Sprint(i)), time.Duration(i+1)*time.Second, c.mutex(fmt.Sprint((i+1)%len(policies))))
		clients = append(clients, c)
	}
	return clients
}

func summary(found []holdfast.Deadlock) string {
	var cycles []string
	for _, d := range found {
		var members []string
		for _, m := range d.Members {
			members = append(members, fmt.Sprintf("%s %s>%s", m.Label, m.Holds, m.WaitsFor))
		}
		cycles = append(cycles, strings.Join(members, ", "))
	}
	return strings.Join(cycles, "; ")
}

func TestCycleOfThree(t *testing.T) {
	inBubble(t, func(e *env) {
		start := time.Now()
		clients := e.ring(report, report, report)
		bystander := e.open("bystander", brk)
		e.nest(bystander.mutex("other"), 4*time.Second, bystander.mutex("0"))

		found, events, errs := e.outcome(time.Hour)
		if got, want := summary(found), "client2 2>0, client0 0>1, client1 1>2"; got != want {
			t.Fatalf("deadlocks = %q, want %q", got, want)
		}
		if len(events) != 3 || len(errs) != 0 {
			t.Errorf("got %d events and errors %v, want one event for each member and no error", len(events), errs)
		}
		for _, ev := range events {
			if summary([]holdfast.Deadlock{*ev.Deadlock}) != summary(found) || !errors.Is(ev.Err, holdfast.ErrDeadlock) {
				t.Errorf("event = %+v", ev)
			}
		}
		holder, err := bystander.Holder(e.ctx, "2")
		m := found[0].Members[0]
		if err != nil || m.Fingerprint != holder.Fingerprint || m.Owner != holder.Owner || m.PID != holder.PID ||
			m.Kind != "mutex" || !m.Since.Equal(start.Add(3*time.Second)) {
			t.Errorf("member = %+v, holder = %+v, %v", m, holder, err)
		}
		if records, err := admin.Of(bystander.Client).Records(e.ctx); len(records) != 0 || err != nil {
			t.Errorf("Records = %v, %v, want none", records, err)
		}
		if n := len(clients[0].net.Calls(drivertest.Get, drivertest.Put, drivertest.Inspect)); n > 2*3600 {
			t.Errorf("a member sent %d requests in an hour", n)
		}

		if err := bystander.Revoke(e.ctx, holder, nil); err != nil {
			t.Fatal(err)
		}
		if found, _, _ = e.outcome(0); len(found) != 0 {
			t.Errorf("after a revocation, deadlocks = %q", summary(found))
		}
	})
}

func TestExactlyOneMemberFails(t *testing.T) {
	for _, tc := range []struct {
		policies []holdfast.DeadlockPolicy
		victim   string
	}{
		{[]holdfast.DeadlockPolicy{brk, brk, brk}, "client2"},
		{[]holdfast.DeadlockPolicy{brk, brk, report}, "client1"},
		{[]holdfast.DeadlockPolicy{brk, report}, "client0"},
	} {
		inBubble(t, func(e *env) {
			e.ring(tc.policies...)
			found, _, errs := e.outcome(3*time.Second + detection)
			if len(found) != 0 || len(errs) != 1 {
				e.Fatalf("deadlocks = %q, errors = %v, want one error", summary(found), errs)
			}
			held, ok := errors.AsType[*holdfast.HeldError](errs[0])
			if !ok || !errors.Is(held, holdfast.ErrDeadlock) || held.Deadlock.Members[0].Label != tc.victim ||
				held.Name != held.Deadlock.Members[0].WaitsFor || !strings.Contains(held.Error(), `holds "0" and waits for "1"`) {
				e.Errorf("error = %v, want the failure of %s", errs[0], tc.victim)
			}
			if holders, _ := e.clients[0].Holders(e.ctx); len(holders) != 0 {
				e.Errorf("the other members have not finished: %v", holders)
			}
		})
	}
}

func TestShapes(t *testing.T) {
	const s = time.Second
	for name, tc := range map[string]struct {
		start func(e *env, a, b, c *client)
		want  string
	}{
		"goroutines of one client": {func(e *env, a, _, _ *client) {
			e.nest(a.mutex("x"), s, a.mutex("y"))
			e.nest(a.mutex("y"), 2*s, a.mutex("x"))
		}, "a y>x, a x>y"},
		"a chain through one client": {func(e *env, a, b, _ *client) {
			e.hold(a.mutex("z"))
			e.nest(a.mutex("x"), s, a.mutex("y"))
			e.nest(b.mutex("y"), s, b.mutex("z"))
		}, ""},
		"two cycles": {func(e *env, a, b, _ *client) {
			e.nest(a.mutex("x"), s, a.mutex("y"))
			e.nest(b.mutex("y"), 2*s, b.mutex("x"))
			e.nest(a.mutex("p"), s, a.mutex("q"))
			e.nest(b.mutex("q"), 3*s, b.mutex("p"))
		}, "b q>p, a p>q; b y>x, a x>y"},
		"an outer lease": {func(e *env, a, b, _ *client) {
			e.nest(a.mutex("x"), 0, func(ctx context.Context, _ work) error {
				inner, _ := a.Mutex("inner", nil).Lock(ctx)
				defer inner.Unlock()
				time.Sleep(s)
				return a.Do(inner.Bind(ctx), "y", noop)
			})
			e.nest(b.mutex("y"), 2*s, b.mutex("x"))
		}, "b y>x, a x>y"},
		"one of two readers": {func(e *env, a, b, c *client) {
			e.hold(c.RWMutex("x", nil).RDo)
			e.nest(a.RWMutex("x", nil).RDo, s, a.mutex("y"))
			e.nest(b.mutex("y"), 2*s, b.RWMutex("x", nil).Do)
		}, "b y>x, a x>y"},
		"a reader behind a writer": {func(e *env, a, b, c *client) {
			e.nest(a.RWMutex("x", nil).RDo, s, a.mutex("y"))
			e.nest(b.mutex("y"), 2*s, b.RWMutex("x", nil).RDo)
			e.hold(c.RWMutex("x", nil).Do)
		}, "b y>x, a x>y"},
		"permits that may return": {func(e *env, a, b, c *client) {
			e.hold(c.permits("x", 1, 2))
			e.nest(a.permits("x", 1, 2), s, a.mutex("y"))
			e.nest(b.mutex("y"), 2*s, b.permits("x", 1, 2))
		}, ""},
		"too few permits may return": {func(e *env, a, b, c *client) {
			e.hold(c.permits("x", 1, 2))
			e.nest(a.permits("x", 1, 2), s, a.mutex("y"))
			e.nest(b.mutex("y"), 2*s, b.permits("x", 2, 2))
		}, "b y>x, a x>y"},
		"holders that want more permits": {func(e *env, a, b, _ *client) {
			e.nest(a.permits("x", 1, 2), s, a.permits("x", 1, 2))
			e.nest(b.permits("x", 1, 2), 2*s, b.permits("x", 1, 2))
		}, "b x>x, a x>x"},
		"an unfinished Multi": {func(e *env, a, b, _ *client) {
			e.nest(b.mutex("y"), 2*s, b.mutex("x"))
			e.start(func(ctx context.Context) error { return multi(a, "x", "y")(ctx, noop) })
		}, "b y>x, a x>y"},
		"under a Multi": {func(e *env, a, b, _ *client) {
			e.nest(multi(a, "w", "x"), s, a.mutex("y"))
			e.nest(b.mutex("y"), 2*s, b.mutex("x"))
		}, "b y>x, a x>y"},
		"commands nested in one run": {func(e *env, a, b, c *client) {
			e.hold(c.mutex("z"))
			e.nest(b.mutex("y"), 2*s, b.mutex("x"))
			outer, _ := e.open("outer", report).Mutex("x", nil).Lock(e.ctx)
			context.AfterFunc(e.ctx, func() { outer.Unlock() })
			holds := []deadlock.Hold{{Name: "x", Fingerprint: outer.Fingerprint()}, {Name: "gone", Fingerprint: "00"}, {}}
			e.start(func(ctx context.Context) error { return a.Do(deadlock.WithHolds(ctx, holds), "y", noop) })
			e.start(func(ctx context.Context) error { return c.Do(deadlock.WithHolds(ctx, holds), "z", noop) })
		}, "b y>x, outer x>y"},
		"a member that opts out": {func(e *env, _, _, _ *client) { e.ring(report, holdfast.IgnoreDeadlocks) }, ""},
	} {
		t.Run(name, func(t *testing.T) {
			inBubble(t, func(e *env) {
				tc.start(e, e.open("a", report), e.open("b", report), e.open("c", report))
				found, events, _ := e.outcome(3*s + detection)
				if got := summary(found); got != tc.want || (len(events) == 0) != (tc.want == "") {
					e.Errorf("deadlocks = %q with %d events, want %q", got, len(events), tc.want)
				}
			})
		})
	}
}

func multi(c *client, names ...string) lock {
	return func(ctx context.Context, fn work) error {
		return c.Multi(names, nil).Do(ctx, func(ctx context.Context, _ *holdfast.MultiLease) error { return fn(ctx, nil) })
	}
}

func TestOneOfManyPermitHoldersFails(t *testing.T) {
	inBubble(t, func(e *env) {
		for range 5 {
			c := e.open("", brk)
			e.nest(c.permits("x", 1, 5), time.Second, c.permits("x", 1, 5))
		}
		if found, _, errs := e.outcome(time.Minute); len(found) != 0 || len(errs) != 1 {
			t.Errorf("deadlocks = %q, errors = %v, want one error", summary(found), errs)
		}
	})
}

func TestOnlyLongNestedWaitsSendRequests(t *testing.T) {
	inBubble(t, func(e *env) {
		c := e.open("", report)
		e.hold(c.mutex("held"))
		e.hold(c.mutex("held"))
		e.nest(c.mutex("a"), 0, c.mutex("free"))
		e.nest(c.mutex("b"), 0, c.Mutex("held", &holdfast.MutexOptions{Wait: 2900 * time.Millisecond}).Do)
		time.Sleep(time.Minute)
		if calls := c.net.Calls(drivertest.Get, drivertest.Put); len(calls) != 0 {
			t.Errorf("requests = %v, want none", calls)
		}
		if calls := c.net.Calls(drivertest.Inspect); len(calls) > 2 {
			t.Errorf("requests = %v, want only those that name the holder in the error", calls)
		}
	})
}

// storedWaits returns all records as text.
func (e *env) storedWaits() string {
	s := e.server.Store()
	defer s.Close(e.ctx)
	values, err := s.(driver.ValueStore).Values(e.ctx)
	if err != nil {
		e.Fatal(err)
	}
	var all string
	for _, v := range values {
		all += string(v.Data)
	}
	return all
}

func TestWaitIsRemoved(t *testing.T) {
	for name, end := range map[string]func(*client, context.CancelFunc){
		"canceled": func(_ *client, cancel context.CancelFunc) { cancel() },
		"closed":   func(c *client, _ context.CancelFunc) { c.Close(context.Background()) },
		"after a lost write": func(c *client, cancel context.CancelFunc) {
			c.net.Next(drivertest.Put, drivertest.Fault{LoseRequest: true})
			cancel()
			time.Sleep(10 * time.Second)
		},
	} {
		t.Run(name, func(t *testing.T) {
			inBubble(t, func(e *env) {
				c := e.open("", report)
				c.net.Next(drivertest.Put, drivertest.Fault{Again: []time.Duration{3 * time.Second}})
				e.hold(e.open("", report).mutex("y"))
				wait, cancel := context.WithCancel(e.ctx)
				defer cancel()
				e.start(func(context.Context) error {
					return c.Do(wait, "x", func(ctx context.Context, _ *holdfast.Lease) error { return c.Do(ctx, "y", noop) })
				})
				time.Sleep(4 * time.Second)
				if got := e.storedWaits(); !strings.Contains(got, `"name":"y"`) || strings.Contains(got, c.ID()) {
					e.Fatalf("stored %s, want the wait without the full client ID", got)
				}
				end(c, cancel)
				time.Sleep(3 * time.Second)
				if got, want := e.storedWaits(), `{"kind":"waits","waits":[]}`; got != want {
					e.Errorf("stored %s, want %s", got, want)
				}
				c.net.Forget()
				time.Sleep(2 * time.Minute)
				if got, calls := e.storedWaits(), c.net.Calls(drivertest.Get); got != "" || len(calls) != 0 {
					e.Errorf("stored %s and read %d times, want nothing", got, len(calls))
				}
			})
		})
	}
}

// The record of a wait that has ended closes a cycle with a later wait.
func TestStaleRecordIsNoDeadlock(t *testing.T) {
	inBubble(t, func(e *env) {
		a, b := e.open("a", brk), e.open("b", brk)
		e.nest(b.mutex("y"), 6*time.Second, b.mutex("x"))
		e.nest(a.mutex("x"), 0, func(ctx context.Context, _ work) error {
			a.Mutex("y", &holdfast.MutexOptions{Wait: 5 * time.Second}).Do(ctx, noop)
			<-ctx.Done()
			return nil
		})
		time.Sleep(4 * time.Second)
		a.net.Next(drivertest.Put, slices.Repeat([]drivertest.Fault{{LoseRequest: true}}, 100)...)
		if found, events, errs := e.outcome(detection); len(found)+len(events)+len(errs) != 0 {
			t.Errorf("deadlocks = %q, events = %v, errors = %v, want none", summary(found), events, errs)
		}
	})
}

func TestManyWaitsDoNotHideACycle(t *testing.T) {
	inBubble(t, func(e *env) {
		c := e.open(strings.Repeat("é", 40_000), report)
		e.hold(c.mutex("held"))
		e.nest(c.mutex("x"), time.Second, c.mutex("y"))
		e.nest(c.mutex("y"), time.Second, c.mutex("x"))
		for i := range 300 {
			e.nest(c.mutex(fmt.Sprint(i)), 2*time.Second, c.mutex("held"))
		}
		if found, _, _ := e.outcome(detection); len(found) != 1 {
			t.Errorf("found %d deadlocks, want 1", len(found))
		}
		if n := len(c.net.Calls(drivertest.Get, drivertest.Put, drivertest.Inspect)); n > 100 {
			t.Errorf("302 waits for 3 locks sent %d requests", n)
		}
	})
}

// Clients of later versions must be able to read this.
func TestStoredFormat(t *testing.T) {
	inBubble(t, func(e *env) {
		c := e.open("job", brk)
		e.hold(c.permits("y", 2, 2))
		e.nest(c.mutex("x"), 0, c.permits("y", 1, 2))
		time.Sleep(4 * time.Second)
		h, err := c.Holder(e.ctx, "x")
		want := fmt.Sprintf(`{"kind":"waits","waits":[{"id":"%s-1","client":%q,"host":%q,"pid":%d,"program":%q,"label":"job","name":"y",`+
			`"kind":"permit","permits":1,"limit":2,"since_ms":946684800000,"written_ms":946684803000,"holds":[%q],"breakable":true}]}`,
			c.ID()[:13], h.Owner, h.Host, h.PID, h.Program, h.Fingerprint)
		if got := e.storedWaits(); got != want || err != nil {
			t.Errorf("stored %s, want %s (%v)", got, want, err)
		}
	})
}

func TestUnreadableRecords(t *testing.T) {
	for _, data := range []string{"?", `{"kind":"waits","waits":7}`, `{"kind":"waits","waits":[null,{"seen":"x"}]}`} {
		inBubble(t, func(e *env) {
			s := e.server.Store()
			defer s.Close(e.ctx)
			s.(driver.ValueStore).Put(e.ctx, driver.Put{Name: "holdfast:waits:00000000", Version: 1, Data: []byte(data)})
			e.ring(report, report)
			if found, _, _ := e.outcome(detection); len(found) != 1 {
				e.Errorf("beside %s, found %d deadlocks, want 1", data, len(found))
			}
		})
	}
}
