package api

import (
	"errors"
	"fmt"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdfast-go/holdfast"
	"pgregory.net/rapid"
)

// rwStep is one action on a read-write lock. Pick selects a client or a caller.
type rwStep struct {
	Op   string
	Pick int
}

// The lock behaves like a queue in which a caller holds the lock if it is first, or if it
// and all before it are readers.
func TestRWMutexMatchesModel(t *testing.T) {
	ops := []string{"read", "read", "write", "try read", "try write", "try mutex", "leave", "leave", "downgrade", "crash", "sleep"}
	steps := rapid.Custom(func(t *rapid.T) rwStep {
		return rwStep{rapid.SampledFrom(ops).Draw(t, "op"), rapid.IntRange(0, 7).Draw(t, "pick")}
	})
	checkSteps(t, rapid.SliceOfN(steps, 1, 60), runRWSteps)
}

type rwModel struct {
	*env
	clients             [2]*client  // each serves many calls
	callers             []*rwCaller // in order of arrival
	highest, lastWriter int64       // tokens
}

type rwCaller struct {
	call
	own   *client // nil if it shares a client
	reads bool
	held  *holdfast.Lease
}

func runRWSteps(e *env, steps []rwStep) error {
	m := &rwModel{env: e, clients: [2]*client{e.open(nil), e.open(nil)}}
	for i := 0; i < len(steps) || len(m.callers) > 0; i++ {
		s := rwStep{Op: "leave"}
		if i < len(steps) {
			s = steps[i]
		}
		if err := errors.Join(m.apply(s), m.check()); err != nil {
			return fmt.Errorf("step %d, %v: %w", i, s, err)
		}
	}
	if !e.free("k") {
		return errors.New("the lock is not free at the end")
	}
	return nil
}

func (m *rwModel) apply(s rwStep) error {
	shared := m.clients[s.Pick%2]
	switch s.Op {
	case "read", "write":
		c := &rwCaller{reads: s.Op == "read"}
		if s.Pick >= 6 {
			c.own = m.open(nil)
			shared = c.own
		}
		lock := shared.rw().Lock
		if c.reads {
			lock = shared.rw().RLock
		}
		c.call = m.start(lock)
		m.callers = append(m.callers, c)
	case "try read":
		return wantHeld(shared.rw().TryRDo(m.Context(), noop), !onlyReaders(m.callers))
	case "try write":
		return wantHeld(shared.rw().TryDo(m.Context(), noop), len(m.callers) > 0)
	case "try mutex":
		return wantHeld(shared.Mutex("k", nil).TryDo(m.Context(), noop), len(m.callers) > 0)
	case "sleep":
		time.Sleep(time.Duration(s.Pick) * 7 * time.Second)
	default:
		if len(m.callers) > 0 {
			return m.applyToCaller(s.Op, s.Pick%len(m.callers))
		}
	}
	return nil
}

func (m *rwModel) applyToCaller(op string, i int) (err error) {
	switch c := m.callers[i]; {
	case op == "downgrade" && c.held != nil:
		c.reads = true
		return c.held.Downgrade(m.Context())
	case op == "crash" && c.own != nil:
		c.own.net.Partition(nil)
		time.Sleep(30 * time.Second)
		c.cancel()
		if c.held != nil && !errors.Is(c.held.Unlock(), holdfast.ErrLost) {
			err = errors.New("a lease outlived its TTL")
		}
	case c.held != nil:
		err = c.held.Unlock()
	default:
		c.cancel()
	}
	m.callers = slices.Delete(m.callers, i, i+1)
	return err
}

func onlyReaders(callers []*rwCaller) bool {
	return !slices.ContainsFunc(callers, func(c *rwCaller) bool { return !c.reads })
}

func wantHeld(err error, held bool) error {
	if held && errors.Is(err, holdfast.ErrHeld) || !held && err == nil {
		return nil
	}
	return fmt.Errorf("got %v, want held: %v", err, held)
}

// check compares each caller with the model, and checks the tokens of new leases.
func (m *rwModel) check() error {
	synctest.Wait()
	for i, c := range m.callers {
		if len(c.result) > 0 {
			c.held = <-c.result
			token := c.held.Token()
			if token <= m.lastWriter || !c.reads && token <= m.highest {
				return fmt.Errorf("caller %d got token %d after %d, and after a writer's %d", i, token, m.highest, m.lastWriter)
			}
			if m.highest = max(m.highest, token); !c.reads {
				m.lastWriter = token
			}
		}
		if want := i == 0 || onlyReaders(m.callers[:i+1]); (c.held.Check() == nil) != want {
			return fmt.Errorf("caller %d of %d: %v; want held: %v", i, len(m.callers), c.held.Check(), want)
		}
	}
	return nil
}
