package workloads

import (
	"fmt"
	"os"
	"os/exec"
	"strings"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"github.com/holdfast-go/holdfast/bench/internal/contestants"
	"github.com/holdfast-go/holdfast/bench/internal/delay"
	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
)

// Each trial has its own Redis servers.
var (
	RedisStore = redisServers("redis", "Redis", func(tb testing.TB) string { return redisURL(startRedis(tb).addr) })
	RedisNear  = delayedRedis(250 * time.Microsecond)
	RedisFar   = delayedRedis(time.Millisecond)

	redlockStore  = quorum("redlock", "Redlock, five servers", 0, nil)
	redlockKilled = quorum("redlock-killed", "Redlock, two of five killed", 2, func(_ testing.TB, s *redisServer) { s.Kill() })
	redlockFrozen = quorum("redlock-frozen", "Redlock, two of five frozen", 2, func(tb testing.TB, s *redisServer) {
		servertest.Check(tb, s.Freeze())
	})
	redlockDistant = quorum("redlock-distant", "Redlock, 1 ms of delay each way", 5, func(tb testing.TB, s *redisServer) {
		s.addr = startProxy(tb, s.addr, time.Millisecond)
	})
)

// redisURL turns off the pause of a new server, which a trial would measure.
func redisURL(addr string) string { return "redis://" + addr + "?" + redistest.NoPause }

func redisServers(name, title string, url func(testing.TB) string) Store {
	return Store{Name: name, Title: title, start: func(tb testing.TB) deployment {
		out, err := exec.Command(redisProgram(tb), "--version").Output()
		servertest.Check(tb, err)
		return deployment{url: url, version: "Redis " + contestants.VersionIn(string(out))}
	}}
}

// delayedRedis is a server behind a proxy that delays each direction by d.
func delayedRedis(d time.Duration) Store {
	s := redisServers(fmt.Sprintf("redis-%gms", millis(d)), fmt.Sprintf("Redis, %g ms of delay each way", millis(d)), func(tb testing.TB) string {
		return redisURL(startProxy(tb, startRedis(tb).addr, d))
	})
	s.Delay = d
	return s
}

func startProxy(tb testing.TB, target string, d time.Duration) string {
	return startCountingProxy(tb, target, d, new(delay.Traffic))
}

func startCountingProxy(tb testing.TB, target string, d time.Duration, traffic *delay.Traffic) string {
	addr, stop, err := traffic.Proxy(target, d)
	servertest.Check(tb, err)
	tb.Cleanup(func() {
		if err := stop(); err != nil {
			fmt.Fprintln(os.Stderr, "bench: proxy:", err) // its trial has failed with a timeout
		}
	})
	return addr
}

// quorum is a store of five servers, the last of which have a fault.
func quorum(name, title string, faulty int, fault func(testing.TB, *redisServer)) Store {
	return redisServers(name, title, func(tb testing.TB) string {
		addrs := make([]string, 5)
		for i := range addrs {
			s := startRedis(tb)
			if i >= len(addrs)-faulty {
				fault(tb, s)
			}
			addrs[i] = s.addr
		}
		return "redlock://" + strings.Join(addrs, ",") + "?quarantine=off" // the servers are new
	})
}

func redisProgram(tb testing.TB) string {
	return servertest.Program(tb, "HOLDFAST_REDIS_SERVER", "redis-server")
}

type redisServer struct {
	*servertest.Process
	addr string
}

// startRedis starts a server with the default configuration, but without persistence.
func startRedis(tb testing.TB) *redisServer {
	addr := servertest.Addr(tb)
	p := &servertest.Process{
		Path: redisProgram(tb), Dir: servertest.Dir(tb), Ready: func() error { return servertest.Listening(addr) },
		Args: []string{"--port", servertest.Port(addr), "--bind", "127.0.0.1", "--save", "", "--loglevel", "warning"},
	}
	tb.Cleanup(p.Kill)
	servertest.Check(tb, p.Start())
	return &redisServer{p, addr}
}

type redisUsage struct {
	cpu     time.Duration // cumulative
	scripts float64       // cumulative
	memory  float64       // bytes
}

func (t *trial) onRedis() bool {
	return strings.HasPrefix(t.url, "redis:") || strings.HasPrefix(t.url, "redlock:")
}

// redisUsage reads the statistics of the first server. It returns zeros on other stores.
func (t *trial) redisUsage() (u redisUsage) {
	if !t.onRedis() {
		return u
	}
	c := redis.NewClient(&redis.Options{Addr: contestants.Hosts(t.url)[0], Protocol: 2, DisableIdentity: true})
	defer c.Close()
	info, err := c.Info(t.ctx, "all").Result()
	t.check(err)
	for line := range strings.Lines(info) {
		switch key, value, _ := strings.Cut(strings.TrimSpace(line), ":"); {
		case key == "used_cpu_user" || key == "used_cpu_sys":
			u.cpu += time.Duration(Number(value) * float64(time.Second))
		case key == "used_memory":
			u.memory = Number(value)
		case strings.HasPrefix(key, "cmdstat_eval"):
			calls, _, _ := strings.Cut(strings.TrimPrefix(value, "calls="), ",")
			u.scripts += Number(calls)
		}
	}
	return u
}
