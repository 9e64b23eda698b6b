package integration

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/testhook"
)

func newVotingEnv(t *testing.T) (mergeEnv, *redistest.Server) {
	s := redistest.Start(t, redistest.Spec{})
	m := newMergeEnv(t, s.URL())
	admit(t, m.store)
	return m, s
}

// vote returns an operation that makes a proposal and describes its outcome.
func (m mergeEnv) vote(p driver.Proposal, outcome *string) func() {
	return func() {
		g, err := m.store.Propose(m.ctx, p)
		if b, ok := errors.AsType[*driver.Busy](err); ok {
			*outcome = fmt.Sprint("busy ", b.Owner, b.Token)
		} else {
			*outcome = fmt.Sprint(g.First, g.Last, err)
		}
	}
}

func TestMergedProposalsMatchSingleOnes(t *testing.T) {
	t.Parallel()
	merged, mergedServer := newVotingEnv(t)
	single, singleServer := newVotingEnv(t)
	for _, s := range []*redistest.Server{mergedServer, singleServer} {
		s.Do("LPUSH", "list", "data")
		s.Do("SET", "{corrupt}:hf:token", "text")
	}
	var requests []driver.Request
	for name := range strings.FieldsSeq("a a b b c d e f list corrupt") {
		requests = append(requests, merged.request(name))
	}
	random, base := rand.New(rand.NewPCG(1, 2)), time.Now().UnixMicro()
	for round := range int64(40) {
		size := 2 + random.IntN(6)
		got, want := make([]string, size), make([]string, size)
		var votes []func()
		testhook.AgeLastReply(merged.store, -time.Hour) // all proposals then use the same script
		for i := range size {
			p := driver.Proposal{Request: requests[random.IntN(len(requests))], Token: base + (round+random.Int64N(4))*2e6, Repair: random.IntN(8) == 0}
			single.vote(p, &want[i])()
			votes = append(votes, merged.vote(p, &got[i]))
		}
		merged.together(votes...)
		marks := func(s *redistest.Server) []string { return strings.Fields(s.Do("GET", "{hf:node}").(string))[2:4] }
		if got, want = append(got, marks(mergedServer)...), append(want, marks(singleServer)...); !slices.Equal(got, want) {
			t.Fatalf("round %d: got %q, want %q", round, got, want)
		}
		for _, s := range []*redistest.Server{mergedServer, singleServer} {
			s.Do("DEL", "a", "c", "d", "e", "f")
		}
	}
}

func TestProposalsShareACallAndFailAlone(t *testing.T) {
	t.Parallel()
	m, s := newVotingEnv(t)
	outcomes := make([]string, 2)
	both := func(a, b string) {
		testhook.AgeLastReply(m.store, -time.Hour)
		m.together(
			m.vote(driver.Proposal{Request: m.request(a), Token: 7}, &outcomes[0]),
			m.vote(driver.Proposal{Request: m.request(b), Token: 8}, &outcomes[1]))
	}
	both("load", "script")
	monitor := s.Monitor()
	both("a", "b")
	if sent := sentCommands(monitor); len(sent) != 1 || !slices.Equal(outcomes, []string{"7 7 <nil>", "8 8 <nil>"}) {
		t.Errorf("sent %q and got %q, want one call and two grants", sent, outcomes)
	}
	s.Do("CONFIG", "SET", "maxmemory", "1")
	if both("c", "a"); !strings.Contains(outcomes[0], "maxmemory") || !strings.HasPrefix(outcomes[1], "busy") {
		t.Errorf("on a full server: %q, want its error and the holder", outcomes)
	}
}
