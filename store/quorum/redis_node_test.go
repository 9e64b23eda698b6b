package quorum_test

import (
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
	"github.com/holdfast-go/holdfast/store/redisstore"
)

// A node counts as unused across restarts and admissions until it stores a hold, and
// never afterwards. A repair with an old token counts too.
func TestRedisNodeRemembersUse(t *testing.T) {
	t.Parallel()
	for _, token := range []int64{5, 2_000_001} {
		q := newRedisQuorum(t, 1, time.Hour, redistest.Spec{AOF: true})
		q.options.TokenTTL = -1
		for _, unused := range []bool{true, false} {
			q.servers[0].Restart()
			q.withNode(0, func(s driver.Proposer, x driver.Standing) {
				q.must(s.Quarantine(t.Context(), x.Run, time.Now()))
				q.must(s.Admit(t.Context(), x.Run, 2_000_000))
			})
			q.withNode(0, func(s driver.Proposer, x driver.Standing) {
				if x.Unused != unused || !x.Voting {
					t.Errorf("token %d: Standing = %+v, want a voter with Unused %v", token, x, unused)
				}
				r := driver.Request{Name: "n", Kind: driver.Mutex, Owner: "00000000-0000-0000-0000-000000000000:1", TTL: time.Hour}
				_, err := s.Propose(t.Context(), driver.Proposal{Request: r, Token: token, Repair: token < x.Mark})
				q.must(err)
			})
		}
	}
}

func TestInfoRefusedInScripts(t *testing.T) {
	t.Parallel()
	for name, start := range map[string]func(*testing.T) string{
		"ACL": func(t *testing.T) string {
			s := redistest.Start(t, redistest.Spec{})
			s.Do("ACL", "SETUSER", "default", "-info")
			return s.Addr()
		},
		"proxy": func(t *testing.T) string {
			return redistest.StartProxy(t, redistest.ProxyRules{Reject: func(command []string) redistest.Error {
				if strings.Contains(strings.Join(command, " "), "call('INFO')") {
					return "ERR Error running script (call to f_0): @user_script:1: This Redis command is not allowed from scripts"
				}
				return ""
			}}, 1).Addr()
		},
	} {
		t.Run(name, func(t *testing.T) {
			url := "redlock://" + start(t) + "," + start(t) + "," + start(t)
			for _, params := range []string{"", "?quarantine=off"} {
				if _, err := holdfast.Open(t.Context(), url+params, &holdfast.Options{Timeout: testutil.Timeout}); !errors.Is(err, holdfast.ErrRefused) || !strings.Contains(err.Error(), "INFO in scripts") {
					t.Errorf("Open with %q = %v, want an ErrRefused that names INFO", params, err)
				}
			}
		})
	}
}

func TestQuorumScriptsNameKeys(t *testing.T) {
	t.Parallel()
	var proxies []*redistest.Proxy
	var addrs []string
	for range 3 {
		p := redistest.StartProxy(t, redistest.ProxyRules{}, 1)
		proxies, addrs = append(proxies, p), append(addrs, p.Addr())
	}
	q := &redisQuorum{T: t}
	c, err := holdfast.Open(t.Context(), "redlock://"+strings.Join(addrs, ","), &holdfast.Options{NoPing: true, Timeout: testutil.Timeout})
	q.must(err)
	q.must(c.Init(t.Context(), asNew))
	q.unlock(q.lock(c, "n", nil))
	q.must(c.Close(t.Context()))
	for _, p := range proxies {
		if scripts := p.KeylessScripts(); len(scripts) > 0 {
			t.Errorf("%d scripts named no key", len(scripts))
		}
	}
}

// Ping fails once a majority is out of memory, as locking does.
func TestRedisPingWithFullNodes(t *testing.T) {
	t.Parallel()
	q := newRedisQuorum(t, 3, time.Hour, redistest.Spec{})
	c := q.client(clientConfig{})
	for _, s := range q.servers[:2] {
		q.must(c.Ping(t.Context()))
		s.Do("CONFIG", "SET", "maxmemory", "1")
	}
	_, lockErr := c.Mutex("n", nil).TryLock(t.Context())
	for call, err := range map[string]error{"TryLock": lockErr, "Ping": c.Ping(t.Context()), "Init": c.Init(t.Context(), nil)} {
		if !errors.Is(err, holdfast.ErrNoQuorum) || !errors.Is(err, driver.ErrFull) {
			t.Errorf("%s = %v, want ErrNoQuorum and ErrFull", call, err)
		}
	}
}

func TestRedisRevokeLeavesOtherDataAlone(t *testing.T) {
	t.Parallel()
	q := newRedisQuorum(t, 3, time.Hour, redistest.Spec{})
	q.options.Layout = redisstore.StringLayout
	c, ctx := q.client(clientConfig{}), t.Context()
	for _, s := range q.servers {
		s.Do("SET", "cart", "[1,2]", "EX", 3600)
		s.Do("SET", "redsync", "k3JxP9vQ2mZt7RbW4nYc8A==", "EX", 3600)
	}
	revoke := func(name string, o holdfast.RevokeOptions) error {
		h, err := c.Holder(ctx, name)
		q.must(err)
		return c.Revoke(ctx, h, &o)
	}
	for _, now := range []bool{false, true} {
		if err := revoke("cart", holdfast.RevokeOptions{Now: now}); !errors.Is(err, holdfast.ErrUnrecognized) {
			t.Fatalf("Revoke with Now %v = %v, want ErrUnrecognized", now, err)
		}
		q.must(revoke("redsync", holdfast.RevokeOptions{Now: now}))
	}
	for i, s := range q.servers {
		if got := s.Do("GET", "cart"); got != "[1,2]" {
			t.Errorf("server %d has %q", i, got)
		}
	}
	q.must(revoke("cart", holdfast.RevokeOptions{Now: true, Unrecognized: true}))
	q.unlock(q.lock(c, "cart", nil))
}
