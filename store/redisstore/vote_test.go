package redisstore_test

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
)

// voter returns a store over a server as a node of a quorum, and a proposal.
func voter(t *testing.T, s *redistest.Server) (*redisstore.Store, func(token int64) driver.Proposal) {
	rdb := redis.NewClient(&redis.Options{Addr: s.Addr(), ContextTimeoutEnabled: true})
	t.Cleanup(func() { _ = rdb.Close() })
	store, err := redisstore.NewStore(rdb, nil)
	if err != nil {
		t.Fatal(err)
	}
	owners := 0
	return store, func(token int64) driver.Proposal {
		owners++
		owner := "00000000-0000-4000-8000-000000000000:" + strings.Repeat("1", owners)
		return driver.Proposal{Token: token, Request: driver.Request{Name: "n", Kind: driver.Mutex, Owner: owner, TTL: time.Minute}}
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

// admit gives a server its vote, and lets the store see that.
func admit(t *testing.T, s *redisstore.Store) {
	t.Helper()
	x, err := s.Standing(t.Context())
	if err == nil {
		err = s.Admit(t.Context(), x.Run, 0)
	}
	if err == nil {
		_, err = s.Standing(t.Context())
	}
	if err != nil {
		t.Fatal(err)
	}
}

// TestVoteAfterRestart: a client that has voted many times and did not notice the
// restart is told of the quarantine, though the server has all its data; and votes
// cost no question for the server's run while there is none.
func TestVoteAfterRestart(t *testing.T) {
	t.Parallel()
	server := redistest.Start(t, redistest.Spec{AOF: true})
	s, proposal := voter(t, server)
	admit(t, s)
	asked := server.Monitor()
	for token := range int64(5) {
		if err := propose(t, s, proposal(token+1)); err != nil {
			t.Fatal(err)
		}
	}
	for _, c := range asked.Seen() {
		if strings.EqualFold(c.Args[0], "info") {
			t.Error("a vote asked for INFO")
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

// TestUnfitNodes: servers that must never vote say so, with what to do.
func TestUnfitNodes(t *testing.T) {
	t.Parallel()
	server := redistest.Start(t, redistest.Spec{Args: []string{"--maxmemory-policy", "allkeys-lru"}})
	s, proposal := voter(t, server)
	x, err := s.Standing(t.Context())
	if err != nil || !strings.Contains(x.Unfit, "noeviction") {
		t.Errorf("of a server that evicts: %+v, %v", x, err)
	}
	server.Do("CONFIG", "SET", "maxmemory-policy", "noeviction")
	if x, err = s.Standing(t.Context()); err != nil || x.Unfit != "" {
		t.Errorf("of one that does not: %+v, %v", x, err)
	}

	for _, o := range []redisstore.Options{{Tokens: redisstore.RedissonTokens}, {Replicas: 1}} {
		rdb := redis.NewClient(&redis.Options{Addr: server.Addr()})
		defer rdb.Close()
		s, err := redisstore.NewStore(rdb, &o)
		if err != nil {
			t.Fatal(err)
		}
		if x, err := s.Standing(t.Context()); err != nil || !strings.Contains(x.Unfit, "in a quorum") {
			t.Errorf("with %+v: %+v, %v", o, x, err)
		}
		if err := propose(t, s, proposal(1)); !errors.Is(err, driver.ErrRefused) {
			t.Errorf("with %+v a vote: %v", o, err)
		}
	}

	const record = "{hf:node}"
	server.Do("SET", record, "gibberish")
	if err := propose(t, s, proposal(1)); !errors.Is(err, driver.ErrCorrupt) || !strings.Contains(err.Error(), record) {
		t.Errorf("with a record that is none: %v", err)
	}
	if _, err := s.Standing(t.Context()); !errors.Is(err, driver.ErrCorrupt) {
		t.Errorf("Standing with a record that is none: %v", err)
	}
	server.Do("DEL", record)
	if err := propose(t, s, proposal(1)); !errors.Is(err, driver.ErrQuarantine) {
		t.Errorf("without it: %v", err)
	}
}

// TestVoteAfterFailback: the replica of a node takes its place, which has not heard of the
// latest vote, and gives it back. The node has forgotten that vote, in the same run.
func TestVoteAfterFailback(t *testing.T) {
	t.Parallel()
	spec := redistest.Spec{Args: words("--repl-diskless-sync-delay 0")}
	server, replica := redistest.Start(t, spec), redistest.Start(t, spec)
	follow := func(s, master *redistest.Server) {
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
	s, proposal := voter(t, server)
	admit(t, s)
	follow(replica, server)
	if _, err := s.Propose(t.Context(), proposal(1)); err != nil {
		t.Fatal(err)
	}
	follow(server, replica)
	redisstore.AgeLastReply(s, 5*time.Second) // a real failover and failback take that long
	other, _ := voter(t, server)
	for _, s := range []*redisstore.Store{s, other} {
		if err := propose(t, s, proposal(2)); !errors.Is(err, driver.ErrQuarantine) {
			t.Errorf("to another owner it says %v, want %v", err, driver.ErrQuarantine)
		}
	}
	if x, err := s.Standing(t.Context()); err != nil || x.Voting {
		t.Errorf("it stands like this: %+v, %v", x, err)
	}
}
