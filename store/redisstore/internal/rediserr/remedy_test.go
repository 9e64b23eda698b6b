package rediserr

import (
	"io"
	"net"
	"strings"
	"syscall"
	"testing"

	"github.com/redis/go-redis/v9"

	"github.com/holdfast-go/holdfast/store/internal/hosts"
)

func TestRemedyDependsOnSource(t *testing.T) {
	refused, closed := &net.OpError{Op: "dial", Err: syscall.ECONNREFUSED}, &HelloError{Err: io.EOF, NeedsTLS: hosts.Yes}
	for _, c := range []struct {
		err  error
		src  Source
		want string
	}{
		{refused, FromURL, "check that the server is up and reachable"},
		{refused, FromQuorumURL, ""},
		{closed, FromURL, "the port serves TLS, so use rediss://"},
		{closed, FromQuorumURL, "the port serves TLS, so use redlocks://"},
		{closed, FromClient, "the port serves TLS, so set TLSConfig"},
		{redis.ErrPoolTimeout, FromURL, "check the server's load"},
	} {
		if _, got, _ := strings.Cut(Classify(c.err, c.src).Error(), "; "); got != c.want {
			t.Errorf("remedy for %v from source %d = %q, want %q", c.err, c.src, got, c.want)
		}
	}
}

func TestClosedConnectionNamesProxies(t *testing.T) {
	if err := Classify(&HelloError{Err: io.EOF}, FromURL); !strings.Contains(err.Error(), "proxy") {
		t.Errorf("got %v, want a proxy as a possible cause", err)
	}
}
