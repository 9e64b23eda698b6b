package promises

import (
	"context"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/admin"
	"github.com/holdfast-go/holdfast/internal/deadlock"
	"github.com/holdfast-go/holdfast/test/harness/stores"
)

// Operators see the processes that hold and wait through a shared agent, and not the agent.
func TestOperatorsSeeTheCallersOfAnAgent(t *testing.T) {
	eachStore(t, waiting, func(e *site) {
		if e.Store.Has(stores.Quorum) {
			e.Skip("not applicable: a quorum keeps no records")
		}
		var holding, queued atomic.Pointer[[]deadlock.Call]
		agentWith := func(calls *atomic.Pointer[[]deadlock.Call]) *holdfast.Options {
			calls.Store(new([]deadlock.Call))
			return admin.AsAgent(holdfast.Options{Label: "server"}, deadlock.Agent{Calls: func() []deadlock.Call { return slices.Clone(*calls.Load()) }})
		}
		a, b, operator := e.ClientFor(e.NewStore(), agentWith(&holding)), e.ClientFor(e.NewStore(), agentWith(&queued)), e.Client()
		call := func(pid int, l *holdfast.Lease) deadlock.Call {
			return deadlock.Call{PID: pid, Program: "app.py", Name: "k", Kind: "mutex", Since: time.Now().UnixMilli(), Hold: l.Fingerprint()}
		}
		l := a.Lock("k", nil)
		ctx, cancel := context.WithCancel(context.Background())
		p := b.StartWaiter(ctx, "k", nil)
		holding.Store(&[]deadlock.Call{call(1, l), call(2, nil), call(3, nil)})
		queued.Store(&[]deadlock.Call{call(4, nil)})
		sees := func(holder int, waiters ...int) func() bool {
			return func() bool {
				h, _ := operator.Holder(context.Background(), "k")
				ws, _ := operator.Waiters(context.Background(), "k")
				return h.PID == holder && h.Program == "app.py" && h.Label == "" && h.Waiters == len(waiters) &&
					slices.EqualFunc(ws, waiters, func(w holdfast.Waiter, pid int) bool { return w.PID == pid })
			}
		}
		e.Eventually(e.Sec(5), "the callers are shown", sees(1, 4, 2, 3))
		holding.Store(new((*holding.Load())[:1]))
		e.Eventually(e.Sec(3), "the callers that have left are not shown", sees(1, 4))
		if records, err := admin.Of(operator.Client).Records(context.Background()); err != nil || len(records) > 0 {
			e.Errorf("Records = %+v, %v; want none", records, err)
		}
		cancel()
		_, err := p.Result(e.Sec(1))
		e.WantErr(err, context.Canceled)
	})
}

func TestOperatorsSeeTheProgramOfAPrivateAgent(t *testing.T) {
	eachStore(t, waiting, func(e *site) {
		a := e.ClientFor(e.NewStore(), admin.AsAgent(holdfast.Options{}, deadlock.Agent{Program: "app.py", PID: 42}))
		a.Lock("k", nil)
		operator := e.Client()
		e.Eventually(e.Sec(3), "the program is shown", func() bool {
			h, _ := operator.Holder(context.Background(), "k")
			return h.PID == 42 && h.Program == "app.py"
		})
	})
}

func TestOperatorsSeeTheCallsThatWaitForTheirOwnProgram(t *testing.T) {
	eachStore(t, waiting, func(e *site) {
		if e.Store.Has(stores.Quorum) {
			e.Skip("not applicable: a quorum keeps no records")
		}
		var calls atomic.Pointer[[]deadlock.Call]
		calls.Store(new([]deadlock.Call))
		agent := deadlock.Agent{Program: "app.py", PID: 42, Calls: func() []deadlock.Call { return slices.Clone(*calls.Load()) }}
		a, operator := e.ClientFor(e.NewStore(), admin.AsAgent(holdfast.Options{}, agent)), e.Client()
		wait := deadlock.Call{Name: "k", Kind: "mutex", Since: time.Now().UnixMilli()}
		hold := wait
		lease := a.Lock("k", nil)
		hold.Hold = lease.Fingerprint()
		sees := func(n int) func() bool {
			return func() bool {
				list, _ := operator.Holders(context.Background())
				ws, _ := operator.Waiters(context.Background(), "k")
				if len(list) != 1 || len(ws) != n || list[0].Waiters != n {
					return false
				}
				isOther := func(w holdfast.Waiter) bool { return w.PID != 42 || w.Program != "app.py" }
				return list[0].Program == "app.py" && !slices.ContainsFunc(ws, isOther)
			}
		}
		calls.Store(&[]deadlock.Call{hold, wait, wait})
		e.Eventually(e.Sec(5), "both waits are shown", sees(2))
		calls.Store(&[]deadlock.Call{hold})
		e.Eventually(e.Sec(3), "the waits that have ended are not shown", sees(0))
	})
}
