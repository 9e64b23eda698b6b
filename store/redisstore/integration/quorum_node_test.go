package integration

import (
	"errors"
	"net"
	"strings"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
	"github.com/holdfast-go/holdfast/store/redisstore"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/testhook"
)

// newVoter returns a store to use as a quorum node, and a function that builds proposals
// with distinct owner IDs.
func newVoter(t *testing.T, s *redistest.Server) (*redisstore.Store, func(token int64) driver.Proposal) {
	rdb := redis.NewClient(&redis.Options{Addr: s.Addr(), ContextTimeoutEnabled: true, ReadTimeout: waitTimeout})
	t.Cleanup(func() { _ = rdb.Close() })
	store, err := redisstore.NewStore(rdb, &redisstore.Options{Client: *longTimeout})
	if err != nil {
		t.Fatal(err)
	}
	owners := 0
	return store, func(token int64) driver.Proposal {
		owners++
		owner := "00000000-0000-4000-8000-000000000000:" + strings.Repeat("1", owners)
		return driver.Proposal{Token: token, Name: "n", Kind: driver.Mutex, Owner: owner, TTL: time.Minute}
	}
}

func propose(t *testing.T, s *redisstore.Store, p driver.Proposal) error {
	t.Helper()
	g, err := s.Propose(t.Context(), p)
	if err == nil {
		_, err = s.Release(t.Context(), g.Hold)
	}
	return err
}

// admit ends a node's quarantine and refreshes the store's view of the node.
func admit(t *testing.T, s *redisstore.Store) {
	t.Helper()
	standing, err := s.Standing(t.Context())
	if err == nil {
		err = s.Admit(t.Context(), standing.Run, 0)
	}
	if err == nil {
		_, err = s.Standing(t.Context())
	}
	if err != nil {
		t.Fatal(err)
	}
}

// TestVoteAfterRestart checks that a restarted node is quarantined even if it kept its
// data and the client did not notice the restart. Before the restart, votes must not run
// INFO to read the run ID.
func TestVoteAfterRestart(t *testing.T) {
	t.Parallel()
	server := redistest.Start(t, redistest.Spec{AOF: true})
	s, proposal := newVoter(t, server)
	admit(t, s)
	monitor := server.Monitor()
	for token := range int64(5) {
		testhook.AgeLastReply(s, -time.Hour) // After a pause of seconds, a vote does run INFO.
		if err := propose(t, s, proposal(token+1)); err != nil {
			t.Fatal(err)
		}
	}
	for _, c := range monitor.Commands() {
		if strings.EqualFold(c.Args[0], "info") {
			t.Error("a vote ran INFO")
		}
	}
	for range 2 {
		server.Restart()
		for token := int64(100); token <= 102; token++ {
			if err := propose(t, s, proposal(token)); !errors.Is(err, driver.ErrQuarantine) && !errors.Is(err, driver.ErrUnknown) {
				t.Errorf("after a restart: %v, want %v", err, driver.ErrQuarantine)
			}
		}
	}
	admit(t, s)
	if err := propose(t, s, proposal(200)); err != nil {
		t.Errorf("after the quarantine: %v", err)
	}
	server.Do("SCRIPT", "FLUSH")
	if err := propose(t, s, proposal(201)); err != nil {
		t.Errorf("after the scripts were lost: %v", err)
	}
}

// TestUnfitNodes checks that a node that must not vote reports the reason.
func TestUnfitNodes(t *testing.T) {
	t.Parallel()
	server := redistest.Start(t, redistest.Spec{Args: []string{"--maxmemory-policy", "allkeys-lru"}})
	s, proposal := newVoter(t, server)
	standing, err := s.Standing(t.Context())
	if err != nil || !strings.Contains(standing.Unfit, "noeviction") {
		t.Errorf("Standing with eviction = %+v, %v; want unfit", standing, err)
	}
	server.Do("CONFIG", "SET", "maxmemory-policy", "noeviction")
	if standing, err = s.Standing(t.Context()); err != nil || standing.Unfit != "" {
		t.Errorf("Standing without eviction = %+v, %v; want fit", standing, err)
	}

	for _, o := range []redisstore.Options{{Tokens: redisstore.RedissonTokens}, {Replicas: 1}} {
		rdb := redis.NewClient(&redis.Options{Addr: server.Addr(), ReadTimeout: waitTimeout})
		defer rdb.Close()
		o.Client = *longTimeout
		s, err := redisstore.NewStore(rdb, &o)
		if err != nil {
			t.Fatal(err)
		}
		if standing, err := s.Standing(t.Context()); err != nil || !strings.Contains(standing.Unfit, "in a quorum") {
			t.Errorf("Standing with %+v = %+v, %v; want unfit", o, standing, err)
		}
		if err := propose(t, s, proposal(1)); !errors.Is(err, driver.ErrRefused) {
			t.Errorf("Propose with %+v: %v, want ErrRefused", o, err)
		}
	}

	const record = "{hf:node}"
	server.Do("SET", record, "gibberish")
	if err := propose(t, s, proposal(1)); !errors.Is(err, driver.ErrCorrupt) || !strings.Contains(err.Error(), record) {
		t.Errorf("Propose with a corrupt node record: %v, want ErrCorrupt naming the key", err)
	}
	if _, err := s.Standing(t.Context()); !errors.Is(err, driver.ErrCorrupt) {
		t.Errorf("Standing with a corrupt node record: %v, want ErrCorrupt", err)
	}
	server.Do("DEL", record)
	if err := propose(t, s, proposal(1)); !errors.Is(err, driver.ErrQuarantine) {
		t.Errorf("Propose without a node record: %v, want ErrQuarantine", err)
	}
}

// TestVoteAfterFailback fails over to a replica that lacks the latest vote, and then
// fails back. The node has lost that vote without a restart, and must be quarantined.
func TestVoteAfterFailback(t *testing.T) {
	t.Parallel()
	spec := redistest.Spec{Args: strings.Fields("--repl-diskless-sync-delay 0")}
	server, replica := redistest.Start(t, spec), redistest.Start(t, spec)
	syncAndPromote := func(s, master *redistest.Server) {
		host, port, err := net.SplitHostPort(master.Addr())
		if err != nil {
			t.Fatal(err)
		}
		s.Do("REPLICAOF", host, port)
		testutil.Eventually(t, "the replica is in sync", func() bool {
			return strings.Contains(s.Do("INFO", "replication").(string), "master_link_status:up")
		})
		s.Do("REPLICAOF", "NO", "ONE")
	}
	s, proposal := newVoter(t, server)
	admit(t, s)
	syncAndPromote(replica, server)
	if _, err := s.Propose(t.Context(), proposal(1)); err != nil {
		t.Fatal(err)
	}
	syncAndPromote(server, replica)
	testhook.AgeLastReply(s, 5*time.Second) // a real failover and failback take that long
	other, _ := newVoter(t, server)
	for _, s := range []*redisstore.Store{s, other} {
		if err := propose(t, s, proposal(2)); !errors.Is(err, driver.ErrQuarantine) {
			t.Errorf("Propose for another owner: %v, want %v", err, driver.ErrQuarantine)
		}
	}
	if standing, err := s.Standing(t.Context()); err != nil || standing.Voting {
		t.Errorf("Standing = %+v, %v; want not voting", standing, err)
	}
}
