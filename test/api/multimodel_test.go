package api

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdfast-go/holdfast"
	"pgregory.net/rapid"
)

// multiStep is one action on the locks "a" to "d". Pick selects a client or a caller.
type multiStep struct {
	Op, Names string
	Pick      int
}

// Which waiter gets a free name is unspecified, so the model only constrains the state:
// holders have all their names and share none, each waiter is kept out by a holder, and the
// store has no other locks than those of the holders and the waiters.
func TestMultiMatchesModel(t *testing.T) {
	steps := rapid.Custom(func(t *rapid.T) multiStep {
		return multiStep{
			rapid.SampledFrom([]string{"lock", "lock", "fair", "try", "leave", "leave", "sleep"}).Draw(t, "op"),
			rapid.StringMatching("[a-d]{1,4}").Draw(t, "names"), rapid.IntRange(0, 7).Draw(t, "pick"),
		}
	})
	checkSteps(t, rapid.SliceOfN(steps, 1, 40), runMultiSteps)
}

type multiModel struct {
	*env
	clients [2]*client
	callers []multiCaller
	tokens  map[string]int64 // the latest of each name
}

type multiCaller struct {
	*multiCall
	names string
}

func runMultiSteps(e *env, steps []multiStep) error {
	m := &multiModel{env: e, clients: [2]*client{e.open(nil), e.open(nil)}, tokens: map[string]int64{}}
	for i := 0; i < len(steps) || len(m.callers) > 0; i++ {
		s := multiStep{Op: "leave"}
		if i < len(steps) {
			s = steps[i]
		}
		if err := errors.Join(m.apply(s), m.check()); err != nil {
			return fmt.Errorf("step %d, %v: %w", i, s, err)
		}
	}
	return nil
}

func (m *multiModel) apply(s multiStep) (err error) {
	switch client := m.clients[s.Pick%2]; s.Op {
	case "lock", "fair":
		call := m.startMulti(client.multi(s.Names, &holdfast.MultiOptions{Fair: s.Op == "fair"}))
		m.callers = append(m.callers, multiCaller{call, s.Names})
	case "try":
		held := strings.ContainsAny(heldNames(m.env, client), s.Names)
		return wantHeld(client.multi(s.Names, nil).TryDo(m.Context(), noopMulti), held)
	case "sleep":
		time.Sleep(time.Duration(s.Pick) * 7 * time.Second)
	case "leave":
		if len(m.callers) == 0 {
			break
		}
		i := s.Pick % len(m.callers)
		if c := m.callers[i]; c.returned() {
			err = c.lease.Unlock()
		}
		m.callers[i].cancel()
		m.callers = slices.Delete(m.callers, i, i+1)
	}
	return err
}

func (m *multiModel) check() error {
	synctest.Sleep(time.Second) // waiters may pause to give each other a turn
	var holders, wanted string
	for _, c := range m.callers {
		if wanted += c.names; !c.returned() {
			continue
		}
		if err := errors.Join(c.err, c.lease.Check()); err != nil || strings.ContainsAny(holders, c.names) {
			return fmt.Errorf("the call for %s returned beside holders of %s: %v", c.names, holders, err)
		}
		holders += c.names
		for name := range strings.SplitSeq(c.names, "") {
			token := c.lease.Lease(name).Token()
			if token == 0 || token < m.tokens[name] {
				return fmt.Errorf("%s has token %d after %d", name, token, m.tokens[name])
			}
			m.tokens[name] = token
		}
	}
	if holders == "" && wanted != "" {
		return errors.New("all callers wait")
	}
	stored := heldNames(m.env, m.clients[0])
	if strings.Trim(stored, wanted) != "" || strings.Trim(holders, stored) != "" {
		return fmt.Errorf("the store has %q; the callers hold %q and want %q", stored, holders, wanted)
	}
	return nil
}
