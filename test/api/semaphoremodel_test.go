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

// semaphoreStep is one action on a semaphore. Pick selects a client or a caller.
type semaphoreStep struct {
	Op            string
	Pick, Permits int
}

const modelLimit = 4

// The semaphore behaves like a queue in which a caller holds its permits if they fit within
// the limit together with those of all callers before it.
func TestSemaphoreMatchesModel(t *testing.T) {
	ops := []string{"acquire", "acquire", "acquire", "try", "other limit", "mutex", "leave", "leave", "crash", "sleep"}
	steps := rapid.Custom(func(t *rapid.T) semaphoreStep {
		return semaphoreStep{
			rapid.SampledFrom(ops).Draw(t, "op"), rapid.IntRange(0, 7).Draw(t, "pick"), rapid.IntRange(1, modelLimit).Draw(t, "permits"),
		}
	})
	checkSteps(t, rapid.SliceOfN(steps, 1, 60), runSemaphoreSteps)
}

type semaphoreModel struct {
	*env
	clients [2]*client         // each serves many calls
	callers []*semaphoreCaller // in order of arrival
	token   int64              // the highest so far
}

type semaphoreCaller struct {
	call
	own     *client // nil if it shares a client
	permits int
	held    *holdfast.Lease
}

func runSemaphoreSteps(e *env, steps []semaphoreStep) error {
	m := &semaphoreModel{env: e, clients: [2]*client{e.open(nil), e.open(nil)}}
	for i := 0; i < len(steps) || len(m.callers) > 0; i++ {
		s := semaphoreStep{Op: "leave"}
		if i < len(steps) {
			s = steps[i]
		}
		if err := errors.Join(m.apply(s), m.check()); err != nil {
			return fmt.Errorf("step %d, %v: %w", i, s, err)
		}
	}
	if !e.free("k") {
		return errors.New("the name is not free at the end")
	}
	return nil
}

func (m *semaphoreModel) apply(s semaphoreStep) error {
	client := m.clients[s.Pick%2]
	switch s.Op {
	case "acquire":
		c := &semaphoreCaller{permits: s.Permits}
		if s.Pick >= 6 {
			c.own = m.open(nil)
			client = c.own
		}
		c.call = m.startAcquire(client.semaphore(modelLimit), s.Permits)
		m.callers = append(m.callers, c)
	case "try":
		return wantHeld(client.semaphore(modelLimit).TryDo(m.Context(), s.Permits, noop), sumPermits(m.callers)+s.Permits > modelLimit)
	case "other limit":
		return m.wantMismatchIfUsed(client.semaphore(modelLimit+1).Do(m.Context(), s.Permits, noop))
	case "mutex":
		return m.wantMismatchIfUsed(client.Do(m.Context(), "k", noop))
	case "sleep":
		time.Sleep(time.Duration(s.Pick) * 7 * time.Second)
	default:
		if len(m.callers) > 0 {
			return m.remove(s.Pick%len(m.callers), s.Op == "crash")
		}
	}
	return nil
}

func (m *semaphoreModel) wantMismatchIfUsed(err error) error {
	if used := len(m.callers) > 0; used && !errors.Is(err, holdfast.ErrKind) || !used && err != nil {
		return fmt.Errorf("got %v with %d callers", err, len(m.callers))
	}
	return nil
}

func (m *semaphoreModel) remove(i int, crash bool) (err error) {
	switch c := m.callers[i]; {
	case crash && c.own != nil:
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

func sumPermits(callers []*semaphoreCaller) (sum int) {
	for _, c := range callers {
		sum += c.permits
	}
	return sum
}

// check compares each caller with the model, and checks the tokens of new leases.
func (m *semaphoreModel) check() error {
	synctest.Wait()
	for i, c := range m.callers {
		if len(c.result) > 0 {
			if c.held = <-c.result; c.held.Token() <= m.token || c.held.Permits() != c.permits {
				return fmt.Errorf("caller %d got %d permits with token %d, after token %d", i, c.held.Permits(), c.held.Token(), m.token)
			}
			m.token = c.held.Token()
		}
		if want := sumPermits(m.callers[:i+1]) <= modelLimit; (c.held.Check() == nil) != want {
			return fmt.Errorf("caller %d of %d: %v; want held: %v", i, len(m.callers), c.held.Check(), want)
		}
	}
	return nil
}
