package redistest_test

import (
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"reflect"
	"runtime"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
)

func TestKill(t *testing.T) {
	for _, aof := range []bool{false, true} {
		t.Run("AOF="+strconv.FormatBool(aof), func(t *testing.T) {
			t.Parallel()
			s := redistest.Start(t, redistest.Spec{AOF: aof})
			s.Do("SET", "k", "v")
			s.Kill()
			if _, err := s.TryDo("PING"); err == nil {
				t.Error("a killed server replied")
			}
			s.Restart()
			var kept any
			if aof {
				kept = "v"
			}
			if got := s.Do("GET", "k"); got != kept {
				t.Errorf("after Restart k is %v, want %v", got, kept)
			}
			s.Wipe()
			s.Restart()
			if got := s.Do("DBSIZE"); got != int64(0) {
				t.Errorf("after Wipe there are %v keys", got)
			}
		})
	}
}

func TestSkew(t *testing.T) {
	s := redistest.Start(t, redistest.Spec{Clock: true})
	number := func(text any) int64 {
		n, err := strconv.ParseInt(text.(string), 10, 64)
		if err != nil {
			t.Fatal(err)
		}
		return n
	}
	offset := func() time.Duration {
		now := s.Do("TIME").([]any)
		if us := number(now[1]); us < 0 || us >= 1e6 {
			t.Errorf("TIME returned %d microseconds, want 0 to 999999", us)
		}
		return time.Until(time.Unix(number(now[0]), 0)).Round(time.Minute)
	}
	s.Do("SET", "k", "v", "EX", 7200)
	for _, step := range []struct{ by, want time.Duration }{
		{0, 0},
		{time.Hour, time.Hour},
		{-3 * time.Hour, -2 * time.Hour},
		{5*time.Hour + time.Nanosecond, 3 * time.Hour},
	} {
		s.Skew(step.by)
		if got := offset(); got != step.want {
			t.Errorf("after a step of %v the clock is off by %v, want %v", step.by, got, step.want)
		}
	}
	if got := s.Do("GET", "k"); got != nil {
		t.Errorf("a key with a TTL of 2h still exists after 3h: %v", got)
	}
	s.Restart()
	if got := offset(); got != 3*time.Hour {
		t.Errorf("after Restart the clock is off by %v", got)
	}
}

func TestFrozenServer(t *testing.T) {
	s := redistest.Start(t, redistest.Spec{})
	s.Freeze()
	c, err := net.Dial("tcp", s.Addr())
	if err != nil {
		t.Fatalf("Dial to a frozen server: %v", err)
	}
	defer c.Close()
	replied := make(chan error, 1)
	go func() {
		_, err := s.TryDo("PING")
		replied <- err
	}()
	select {
	case err := <-replied:
		t.Fatalf("a frozen server replied: %v", err)
	case <-time.After(100 * time.Millisecond):
	}
	s.Thaw()
	if err := <-replied; err != nil {
		t.Errorf("PING after resuming the server: %v", err)
	}
	s.Freeze() // cleanup must also kill a frozen server
}

func TestSpec(t *testing.T) {
	t.Run("Args", func(t *testing.T) {
		s := redistest.Start(t, redistest.Spec{Args: []string{"--maxmemory", "3mb"}})
		if got := s.Do("CONFIG", "GET", "maxmemory").([]any)[1]; got != "3145728" {
			t.Errorf("maxmemory is %v", got)
		}
	})
	t.Run("Unix", func(t *testing.T) {
		s := redistest.Start(t, redistest.Spec{Unix: true})
		if got := roundTrip(t, dial(t, "unix", s.Socket()), "PING"); got != "+PONG" {
			t.Errorf("over the socket: %q", got)
		}
		if want := "redis+unix://" + s.Socket(); s.URL() != want {
			t.Errorf("the URL is %s, want %s", s.URL(), want)
		}
	})
	t.Run("TLS", func(t *testing.T) {
		s := redistest.Start(t, redistest.Spec{TLS: true})
		config, err := s.TLSConfig()
		if err != nil {
			t.Fatal(err)
		}
		if got := roundTrip(t, tls.Client(dial(t, "tcp", s.Addr()), config), "PING"); got != "+PONG" {
			t.Errorf("over TLS: %q", got)
		}
		config.Certificates = nil
		noCert := tls.Client(dial(t, "tcp", s.Addr()), config)
		fmt.Fprint(noCert, "PING\r\n")
		if n, err := noCert.Read(make([]byte, 99)); err == nil {
			t.Errorf("a client without a certificate got %d bytes", n)
		}
		if want := "rediss://" + s.Addr(); s.URL() != want {
			t.Errorf("the URL is %s, want %s", s.URL(), want)
		}
	})
	t.Run("Password", func(t *testing.T) {
		s := redistest.Start(t, redistest.Spec{Password: "p/w"})
		c := dial(t, "tcp", s.Addr())
		for _, step := range [][2]string{
			{"PING", "-NOAUTH Authentication required."},
			{"AUTH p/w", "+OK"},
			{"PING", "+PONG"},
		} {
			if got := roundTrip(t, c, step[0]); got != step[1] {
				t.Errorf("%s: %q, want %q", step[0], got, step[1])
			}
		}
		if want := "redis://:p%2Fw@" + s.Addr(); s.URL() != want {
			t.Errorf("the URL is %s, want %s", s.URL(), want)
		}
	})
	t.Run("ACL", func(t *testing.T) {
		s := redistest.Start(t, redistest.Spec{ACL: []string{"app on >pw ~app:* +set", "default off"}})
		s.Restart()
		c := dial(t, "tcp", s.Addr())
		for _, step := range [][2]string{
			{"PING", "-NOAUTH"},
			{"AUTH app pw", "+OK"},
			{"SET app:k v", "+OK"},
			{"SET k v", "-NOPERM"},
			{"GET app:k", "-NOPERM"},
		} {
			if got := roundTrip(t, c, step[0]); !strings.HasPrefix(got, step[1]) {
				t.Errorf("%s: %q, want %q", step[0], got, step[1])
			}
		}
		if got := s.Do("GET", "app:k"); got != "v" {
			t.Errorf("app:k is %v", got)
		}
	})
}

func TestShared(t *testing.T) {
	a, b := redistest.Shared(t), redistest.Shared(t)
	if runtime.GOOS == "linux" && a.Pid() != b.Pid() {
		t.Errorf("Shared returned two different servers: %d and %d", a.Pid(), b.Pid())
	}
}

func TestReplies(t *testing.T) {
	s := redistest.Shared(t)
	script := `return {1, 'two', false, {redis.status_reply('OK'), redis.error_reply('ERR three')}, {}}`
	want := []any{int64(1), "two", nil, []any{"OK", redistest.Error("ERR three")}, []any{}}
	if got := s.Do("EVAL", script, 0); !reflect.DeepEqual(got, want) {
		t.Errorf("got %#v, want %#v", got, want)
	}
	if got := s.Do("ECHO", []byte("\r\n\x00")); got != "\r\n\x00" {
		t.Errorf("got %q", got)
	}
	var refused redistest.Error
	if _, err := s.TryDo("NONSENSE"); !errors.As(err, &refused) {
		t.Errorf("an unknown command returned %v, want a redistest.Error", err)
	}
}

func TestSlowClockFallsBehind(t *testing.T) {
	s := redistest.Start(t, redistest.Spec{Clock: true, SlowClock: true})
	start := time.Now()
	s.Do("SET", "k", "v", "EX", 3600)
	time.Sleep(quietPeriod)
	passed := time.Hour - time.Duration(s.Do("PTTL", "k").(int64))*time.Millisecond
	if took := time.Since(start); passed <= 0 || passed > took/10 {
		t.Errorf("%v passed on the server in %v", passed, took)
	}
}
