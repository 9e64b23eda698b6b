package redisurl

import (
	"fmt"
	"testing"

	"github.com/redis/go-redis/v9"
)

// A URL that go-redis accepts must lead to the same servers, with the same credentials.
func TestSameMeaningAsGoRedis(t *testing.T) {
	const common = "protocol=3&client_name=a&max_retries=-1&min_retry_backoff=8ms&max_retry_backoff=1&dial_timeout=3" +
		"&read_timeout=-1&write_timeout=&pool_fifo=true&pool_size=1&pool_timeout=0&min_idle_conns=1&max_idle_conns=1" +
		"&max_active_conns=1&max_concurrent_dials=1&pipeline_pool_size=1&pipeline_read_buffer_size=1" +
		"&pipeline_write_buffer_size=1&conn_max_lifetime_jitter=1s"
	const multi = common + "&addr=b:1&addr=[::1]:2&route_by_latency=1&route_by_latency_tolerance=1ms&route_randomly=0" +
		"&dialer_retries=2&dialer_retry_timeout=1s&conn_max_lifetime=1h&conn_max_idle_time=0"
	compare := func(url string, want ...any) {
		t.Helper()
		c, err := Parse(url, noEnv)
		if err != nil {
			t.Fatalf("%s: %v", url, err)
		}
		o := c.Redis
		sentinelUser, sentinelPassword := c.sentinel.current()
		got := []any{c.scheme.name, c.Addrs, o.DB, o.Username, password(c), o.ConnMaxIdleTime, o.ConnMaxLifetime, c.Master, sentinelUser, sentinelPassword}
		if fmt.Sprintln(got[:len(want)]...) != fmt.Sprintln(want...) {
			t.Errorf("%s: got %v, want %v", url, got, want)
		}
	}

	url := "rediss://ann:pw@a?db=2&skip_verify=true&idle_timeout=60&max_conn_age=1m&" + common
	s, err := redis.ParseURL(url)
	if err != nil {
		t.Fatal(err)
	}
	compare(url, "rediss", []string{s.Addr}, s.DB, s.Username, s.Password, s.ConnMaxIdleTime, s.ConnMaxLifetime)

	url = "rediss://ann:pw@a?max_redirects=1&read_only=true&failing_timeout_seconds=1&" + multi
	c, err := redis.ParseClusterURL(url)
	if err != nil {
		t.Fatal(err)
	}
	compare(url, "rediss+cluster", c.Addrs, 0, c.Username, c.Password, c.ConnMaxIdleTime, c.ConnMaxLifetime)

	url = "redis://ann:pw@a/2?master_name=m&username=bob&password=p+w&replica_only=1&use_disconnected_replicas=1" +
		"&context_timeout_enabled=0&disableIdentity=1&identitySuffix=a&unstable_resp3=1&" + multi
	f, err := redis.ParseFailoverURL(url)
	if err != nil {
		t.Fatal(err)
	}
	compare(url, "redis+sentinel", f.SentinelAddrs, f.DB, f.Username, f.Password, f.ConnMaxIdleTime, f.ConnMaxLifetime,
		f.MasterName, f.SentinelUsername, f.SentinelPassword)
}
