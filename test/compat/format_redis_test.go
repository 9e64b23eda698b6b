//go:build linux || darwin || freebsd

package compat

import (
	_ "embed"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
)

// redisFormat is one server or the nodes of a quorum. Its fixture lists the keys, because
// the format of DUMP depends on the Redis version.
type redisFormat []*redistest.Server

type redisNode struct {
	RunID string
	Keys  map[string]redisKey
}

// A redisKey has one of String, Hash and ZSet.
type redisKey struct {
	PTTL   int64
	String string            `json:",omitempty"`
	Hash   map[string]string `json:",omitempty"`
	ZSet   map[string]int64  `json:",omitempty"`
}

const (
	noQuarantine = "&quarantine=off"
	nodeKey      = "app:{hf:node}"
)

func startRedis(n int, query string) func(*testing.T) store {
	return func(t *testing.T) store {
		s := store{base: tokenBase}
		var addrs []string
		for range n {
			server := redistest.Start(t, redistest.Spec{})
			s.servers, addrs = append(s.servers, server), append(addrs, server.Addr())
		}
		s.format = redisFormat(s.servers)
		rest := strings.Join(addrs, ",") + "?prefix=app:&timeout=1m" + query
		if n > 1 {
			s.url = "redlock://" + rest + noQuarantine
		} else {
			s.url, s.fence = "redis://"+rest, resource{"redis", addrs[0]}
			if !testutil.Soak { // The soak runs v0.1.0, which refuses the parameter, and writes fixtures with a life.
				s.url += "&" + redistest.NoPause
			}
		}
		return s
	}
}

// raiseFloor leaves no counter, as when all have expired.
func (servers redisFormat) raiseFloor(t *testing.T) {
	for _, server := range servers {
		for _, key := range server.Do("KEYS", "*:hf:token").([]any) {
			server.Do("DEL", key)
		}
		record, ok := server.Do("GET", nodeKey).(string)
		if !ok {
			server.Do("SET", "app:{hf:mark}", tokenBase)
			continue
		}
		fields, base := strings.Fields(record), fmt.Sprint(tokenBase)
		groups := server.Do("HKEYS", nodeKey+":marks").([]any)
		for _, group := range groups {
			server.Do("HSET", nodeKey+":marks", group, base)
		}
		if len(groups) == 0 {
			fields[2], fields[3] = base, base // FLOOR and MARK
			server.Do("SET", nodeKey, strings.Join(fields, " "))
		}
	}
}

func (servers redisFormat) raiseCounter(t *testing.T, name string, token int64) {
	for _, server := range servers {
		for _, key := range []string{"app:{app:" + name + "}:hf:token", "app:" + name + ":hf:token"} {
			server.Do("SET", key, token, "XX")
		}
	}
}

func (servers redisFormat) dump(t *testing.T, f *fixture) {
	for _, server := range servers {
		node := redisNode{runID(server), map[string]redisKey{}}
		for _, name := range server.Do("KEYS", "*").([]any) {
			if key := dumpKey(t, server, name); key.PTTL != -2 { // otherwise it has just expired
				node.Keys[name.(string)] = key
			}
		}
		f.Nodes = append(f.Nodes, node)
	}
}

func dumpKey(t *testing.T, s *redistest.Server, name any) redisKey {
	key := redisKey{Hash: map[string]string{}, ZSet: map[string]int64{}}
	switch kind := s.Do("TYPE", name); kind {
	case "none":
	case "string":
		key.String, _ = s.Do("GET", name).(string)
	case "hash":
		for pair := range slices.Chunk(s.Do("HGETALL", name).([]any), 2) {
			key.Hash[pair[0].(string)] = pair[1].(string)
		}
	case "zset":
		for pair := range slices.Chunk(s.Do("ZRANGE", name, 0, -1, "WITHSCORES").([]any), 2) {
			key.ZSet[pair[0].(string)] = parseInt(t, pair[1].(string))
		}
	default:
		t.Fatalf("key %s has unexpected type %s", name, kind)
	}
	key.PTTL = s.Do("PTTL", name).(int64)
	return key
}

func (servers redisFormat) restore(t *testing.T, f fixture) {
	shift := (f.age() + ticketLife).Milliseconds()
	for i, server := range servers {
		pipe := connect(t, server).Pipeline()
		for name, key := range f.Nodes[i].Keys {
			if name == nodeKey {
				pipe.Do(t.Context(), "SET", name, postponeDue(t, key.String, f.age()))
			} else if key.String != "" {
				pipe.Do(t.Context(), "SET", name, key.String)
			}
			for field, value := range key.Hash {
				pipe.Do(t.Context(), "HSET", name, field, value)
			}
			for member, score := range key.ZSet {
				if isShadow(name) {
					score += 1000 * shift
				} else if isIndex(name) {
					score += shift
				}
				pipe.Do(t.Context(), "ZADD", name, score, member)
			}
			if key.PTTL > 0 {
				pipe.Do(t.Context(), "PEXPIRE", name, max(key.PTTL, ticketLife.Milliseconds()))
			}
		}
		_, err := pipe.Exec(t.Context())
		must(t, err)
	}
}

// postponeDue moves the time in a node's record from which it distrusts its counters and marks.
func postponeDue(t *testing.T, record string, d time.Duration) string {
	fields := strings.Fields(record)
	if due := parseInt(t, fields[5]); due < tokenBase { // otherwise never
		fields[5] = fmt.Sprint(due + d.Microseconds())
	}
	return strings.Join(fields, " ")
}

// isIndex reports whether a sorted set is scored by Unix milliseconds. Queues are scored by
// arrival, and a semaphore has a clock of its own.
func isIndex(key string) bool {
	return strings.HasPrefix(key, "app:{hf:") || strings.HasSuffix(key, ":hf:holds") || strings.HasSuffix(key, ":hf:waiters")
}

// isShadow reports whether a sorted set is scored by Unix milliseconds and three more digits.
func isShadow(key string) bool { return strings.HasSuffix(key, ":shadow") || key == "app:{hf:shadows}" }

//go:embed refresh_tickets.lua
var refreshTickets string

func (servers redisFormat) resume(t *testing.T, f fixture) {
	for i, server := range servers {
		for name, key := range f.Nodes[i].Keys {
			if name == nodeKey {
				server.Do("SET", name, strings.ReplaceAll(server.Do("GET", name).(string), f.Nodes[i].RunID, runID(server)))
			}
			for member := range key.ZSet {
				if _, rest, ok := strings.Cut(member, " "); ok && strings.HasSuffix(name, ":hf:queue") {
					subscribe(t, server, name, name+":"+strings.Fields(rest)[5]) // the ticket's inbox
				}
			}
		}
		keepFresh(t, func() error {
			_, err := server.TryDo("EVAL", refreshTickets, 0, time.Now().Add(30*time.Second).UnixMilli())
			return err
		})
	}
}

func connect(t *testing.T, s *redistest.Server) *redis.Client {
	rdb := redis.NewClient(&redis.Options{Addr: s.Addr(), ReadTimeout: testutil.Timeout})
	t.Cleanup(func() { rdb.Close() })
	return rdb
}

func subscribe(t *testing.T, s *redistest.Server, channels ...string) {
	sub := connect(t, s).Subscribe(t.Context(), channels...)
	t.Cleanup(func() { sub.Close() })
	for range channels {
		_, err := sub.Receive(t.Context())
		must(t, err)
	}
}

func runID(s *redistest.Server) string {
	_, rest, _ := strings.Cut(s.Do("INFO", "server").(string), "run_id:")
	return strings.Fields(rest)[0]
}

func parseInt(t *testing.T, text string) int64 {
	t.Helper()
	n, err := strconv.ParseInt(text, 10, 64)
	must(t, err)
	return n
}
