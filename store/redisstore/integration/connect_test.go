//go:build unix

package integration

import (
	"strings"
	"testing"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/dnstest"
	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
)

func TestRedisPrefersTheAddressOfTheMaster(t *testing.T) {
	parallelOrLeakCheck(t)
	master := redistest.Start(t, redistest.Spec{Password: "secret"})
	replica := redistest.Start(t, redistest.Spec{Password: "secret"})
	replica.Do("replicaof", "127.0.0.1", servertest.Port(master.Addr()))
	host, links := dnstest.Host(t, replica.Addr(), master.Addr())
	url := servertest.WithAddr(t, master.URL(), host)
	openAndLock(t, url, &holdfast.Options{Timeout: testutil.Timeout})
	links[1].Refuse()
	wantOpenError(t, url+"?timeout=1m", "replica")
}

// openAndLock keeps the default timeout, unlike mustOpen.
func openAndLock(t *testing.T, url string, o *holdfast.Options) {
	t.Helper()
	c, err := holdfast.Open(t.Context(), url, o)
	servertest.Check(t, err)
	defer c.Close(t.Context())
	lease, err := c.Mutex(servertest.Name(), nil).TryLock(t.Context())
	servertest.Check(t, err)
	servertest.Check(t, lease.Unlock())
}

func wantOpenError(t *testing.T, url, want string) {
	t.Helper()
	if _, err := holdfast.Open(t.Context(), url, nil); err == nil || !strings.Contains(err.Error(), want) {
		t.Errorf("got %v, want an error with %q", err, want)
	}
}
