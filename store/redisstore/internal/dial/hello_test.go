package dial_test

import (
	"context"
	"crypto/tls"
	"fmt"
	"net"
	"os"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/redis/go-redis/v9"

	"github.com/holdfast-go/holdfast/store/redisstore/internal/dial"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/rediserr"
)

func TestAdviceFollowsTheTLSProbe(t *testing.T) {
	const both = "if the port serves TLS, use rediss://; if a proxy"
	for name, c := range map[string]struct {
		tls     bool
		delay   time.Duration
		dialErr error // for the probe
		want    string
	}{
		"TLS":        {tls: true, want: "the port serves TLS, so use rediss://"},
		"proxy":      {want: "if a proxy"},
		"slow TLS":   {tls: true, delay: 2 * time.Second, want: both},
		"slow proxy": {delay: 2 * time.Second, want: both},
		"slow dial":  {dialErr: os.ErrDeadlineExceeded, want: both},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				var servers sync.WaitGroup
				defer servers.Wait()
				var dialed atomic.Bool
				rdb := dial.NewClient(&redis.Options{Addr: "127.0.0.1:1", Dialer: func(context.Context, string, string) (net.Conn, error) {
					isProbe := dialed.Swap(true)
					if isProbe && c.dialErr != nil {
						return nil, c.dialErr
					}
					client, server := net.Pipe()
					servers.Go(func() {
						defer server.Close()
						time.Sleep(c.delay)
						if isProbe && c.tls {
							_ = tls.Server(server, &tls.Config{}).Handshake() // Without a certificate, it sends an alert.
							return
						}
						_, _ = server.Read(make([]byte, 4096))
						time.Sleep(time.Millisecond) // A closed pipe would refuse the client's read deadline.
					})
					return client, nil
				}}, time.Minute)
				defer rdb.Close()
				err := rediserr.Classify(sendAppend(t.Context(), rdb), rediserr.FromURL)
				if _, advice, _ := strings.Cut(fmt.Sprint(err), "; "); !strings.HasPrefix(advice, c.want) {
					t.Errorf("got %v, want the advice %q", err, c.want)
				}
			})
		})
	}
}
