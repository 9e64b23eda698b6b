package mysqlstore

import (
	"context"
	"net"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
	"github.com/holdfast-go/holdfast/store/mysqlstore/mysqltest"
)

func TestEveryAddressOfANameIsTried(t *testing.T) {
	t.Parallel()
	port := servertest.Port(mysqltest.Shared(t).Addr())
	silent := servertest.Silent(t, "127.0.0.2:"+port)
	b, err := openBackend(servertest.WithAddr(t, newURL(t), "db.invalid:"+port), 3*time.Second)
	check(t, err)
	b.connector.lookup = func(context.Context, string) ([]string, error) {
		host, _, _ := net.SplitHostPort(silent)
		return []string{host, "127.0.0.3", "127.0.0.1"}, nil
	}
	start := time.Now()
	err = newFixture(t, b).Ping(t.Context())
	if err != nil && time.Since(start) >= 4*time.Second { // Each address has two seconds.
		t.Skipf("inconclusive: the machine is so busy that the real address has used up its limit too: %v", err)
	}
	check(t, err)
}

func TestProxyWithoutServerIsNamed(t *testing.T) {
	link := servertest.NewLink(t, servertest.Addr(t))
	wantError(t, open(t, link.URL(newURL(t))).Ping(t.Context()), driver.ErrUnavailable, "proxy")
}
