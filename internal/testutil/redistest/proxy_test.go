package redistest_test

import (
	"strings"
	"testing"

	"github.com/redis/go-redis/v9"

	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
)

func proxyClient(t *testing.T, addr string) *redis.Client {
	rdb := redis.NewClient(&redis.Options{Addr: addr, ReadTimeout: testutil.Timeout})
	t.Cleanup(func() { rdb.Close() })
	return rdb
}

func TestProxyScripts(t *testing.T) {
	for mode, want := range map[string]struct {
		keylessRuns int64
		crossSlot   bool
	}{
		"keyless-refused": {0, true},
		"keyless-to-one":  {1, false},
		"first-key":       {3, false},
		"crossslot":       {3, true},
		"envoy":           {0, false},
	} {
		t.Run(mode, func(t *testing.T) {
			p := redistest.StartProxy(t, redistest.ProxyModes()[mode], 3)
			rdb := proxyClient(t, p.Addr())
			err := rdb.Eval(t.Context(), "return redis.call('incr', 'runs')", nil).Err()
			var runs int64
			for _, s := range p.Shards {
				runs += s.Do("EXISTS", "runs").(int64)
			}
			if runs != want.keylessRuns || (err != nil) != (runs == 0) || len(p.KeylessScripts()) != 1 {
				t.Errorf("a keyless script ran on %d shards, want %d; error %v; recorded %q", runs, want.keylessRuns, err, p.KeylessScripts())
			}

			// The slots of a and b are 15495 and 3300.
			const set = "return redis.call('set', KEYS[2], 1)"
			if err := rdb.Eval(t.Context(), set, []string{"a", "{a}x"}).Err(); err != nil || p.Shards[2].Do("GET", "{a}x") != "1" {
				t.Errorf("a script for one slot did not run on its shard: %v", err)
			}
			err = rdb.Eval(t.Context(), set, []string{"b", "a"}).Err()
			if ran := p.Shards[0].Do("GET", "a") != nil; ran == want.crossSlot || redis.HasErrorPrefix(err, "CROSSSLOT") != want.crossSlot {
				t.Errorf("a script for two slots: ran = %v, error %v", ran, err)
			}
		})
	}
}

func TestProxyForwardsAPipelineAtOnce(t *testing.T) {
	p := redistest.StartProxy(t, redistest.ProxyRules{}, 2)
	// The keys are on different shards, and the first command blocks until the test has seen the second.
	pipe, done := proxyClient(t, p.Addr()).Pipeline(), make(chan error, 1)
	popped, set := pipe.BLPop(t.Context(), 0, "a"), pipe.Set(t.Context(), "b", 1, 0)
	go func() {
		_, err := pipe.Exec(t.Context())
		done <- err
	}()
	testutil.Eventually(t, "the second command has run", func() bool { return p.Shard("b").Do("GET", "b") != nil })
	p.Shard("a").Do("RPUSH", "a", "x")
	if err := testutil.Receive(t, "the replies", done); err != nil || popped.Val()[1] != "x" || set.Val() != "OK" {
		t.Errorf("got %v, %v and the error %v", popped, set, err)
	}
}

func TestProxyPubSub(t *testing.T) {
	p := redistest.StartProxy(t, redistest.ProxyRules{}, 3)
	sub := proxyClient(t, p.Addr()).Subscribe(t.Context(), "c")
	defer sub.Close()
	if _, err := sub.Receive(t.Context()); err != nil {
		t.Fatal(err)
	}
	for _, s := range p.Shards {
		s.Do("PUBLISH", "c", s.Addr())
		if m := testutil.Receive(t, "a message", sub.Channel()); m.Payload != s.Addr() {
			t.Errorf("got %q, want %q", m.Payload, s.Addr())
		}
	}
}

func TestProxyEnvoy(t *testing.T) {
	checkEnvoy(t, redistest.StartProxy(t, redistest.ProxyRules{Envoy: true}, 2).Addr())
}

// checkEnvoy checks the behavior that the imitation must share with Envoy.
func checkEnvoy(t *testing.T, addr string) {
	c := dial(t, "tcp", addr)
	for command, want := range map[string]string{
		"hello 3":         "-NOPROTO unsupported protocol version",
		"eval return 0":   "-wrong number of arguments for 'eval' command",
		"eval return 0 a": "$-1",
		"subscribe a":     "-ERR unknown command 'subscribe', with args beginning with: a",
		"wait 0 1":        "-ERR unknown command 'wait', with args beginning with: 0",
		"client id":       "-ERR CLIENT subcommand 'id' is not supported by the proxy",
		"cluster info":    "-ERR This instance has cluster support disabled",
	} {
		if got := roundTrip(t, c, command); got != want {
			t.Errorf("%s: got %q, want %q", command, got, want)
		}
	}
	rdb := proxyClient(t, addr)
	if info := rdb.Info(t.Context()).Val(); !strings.Contains(info, "cluster_enabled:1") || !strings.Contains(info, "# CPU") ||
		strings.Contains(info, "role:") || strings.Contains(info, "aof_enabled:") {
		t.Errorf("INFO:\n%s", info)
	}
	if now, err := rdb.Do(t.Context(), "time").Int64Slice(); err != nil || now[1]/1e6 != now[0] {
		t.Errorf("TIME: got %v, %v; want seconds and microseconds since 1970", now, err)
	}
}
