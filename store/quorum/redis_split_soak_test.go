//go:build soak

package quorum_test

import (
	"fmt"
	"strconv"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
	"github.com/holdfast-go/holdfast/internal/testutil/sample"
)

// Of the clients that try a free lock at once on real servers, exactly one gets it.
func TestRedisSplitVoteHasWinner(t *testing.T) {
	for state, takeDown := range map[string]func(*redistest.Server){
		"up": func(*redistest.Server) {}, "dead": (*redistest.Server).Kill, "paused": (*redistest.Server).Freeze,
	} {
		for _, size := range []struct{ nodes, clients, rounds int }{{3, 2, 2000}, {3, 10, 200}, {5, 2, 200}, {5, 10, 200}} {
			t.Run(fmt.Sprintf("%s, %d nodes, %d clients", state, size.nodes, size.clients), func(t *testing.T) {
				q := newRedisQuorum(t, size.nodes, time.Hour, redistest.Spec{})
				clients := make([]*holdfast.Client, size.clients)
				for i := range clients {
					clients[i] = q.client(clientConfig{timeout: 3 * time.Second})
					q.must(clients[i].Ping(t.Context()))
				}
				for _, s := range q.servers[:size.nodes/2] {
					takeDown(s)
				}
				if !sample.Full() {
					size.rounds /= 5
				}
				var failed int
				var longest time.Duration
				for round := range size.rounds {
					start := time.Now()
					if tryTogether(t, clients, strconv.Itoa(round)) != 1 {
						failed++
					}
					longest = max(longest, time.Since(start))
				}
				if failed > 0 {
					t.Errorf("%d of %d rounds did not have exactly one winner", failed, size.rounds)
				}
				t.Logf("the longest round took %v", longest)
			})
		}
	}
}
