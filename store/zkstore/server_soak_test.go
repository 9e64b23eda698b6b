//go:build soak

package zkstore

import (
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
	"github.com/holdfast-go/holdfast/internal/testutil/zktest"
)

func TestTLSAndPassword(t *testing.T) {
	t.Parallel()
	server := zktest.Start(t, zktest.Options{TLS: true, Password: "secret"})
	t.Run("conformance", func(t *testing.T) { conform(t, server.URL) })
	plain, _, _ := strings.Cut(server.URL(t), "?")
	for url, text := range map[string]string{
		plain:                                 "TLS",
		plain + "?tls=true":                   "tls_ca",
		zktest.Shared(t).URL(t) + "?tls=true": "TLS",
	} {
		wantError(t, errOf(Open(t.Context(), url, nil)), holdfast.ErrUnavailable, text)
	}
}

func TestB011B061LeaseEndsBeforeSession(t *testing.T) {
	for _, cut := range []func(*servertest.Link){
		func(l *servertest.Link) { l.DropRequests(); l.DropReplies() },
		func(l *servertest.Link) { l.Refuse(); l.Reset() },
	} {
		p := newPlace(t)
		link, url := p.link()
		lease := openClient(t, url+"?session_timeout=2s").lock("k")
		cut(link)
		check(t, errOf(race(lease, openClient(t, p.url))))
	}
}

func TestB003WaitLongerThanSession(t *testing.T) {
	const session = 2 * time.Second
	url := zktest.Shared(t).URL(t) + "?session_timeout=2s"
	first, b := openClient(t, url).lock("k"), openClient(t, url)
	unlocked := start(t, func() error {
		time.Sleep(2 * session)
		return first.Unlock()
	})
	lease, granted := b.lock("k"), time.Now()
	check(t, unlocked())
	if left := time.Until(lease.Deadline()) + lease.Margin(); left < session/2 {
		t.Errorf("the hold has only %v left", left)
	}
	testutil.Eventually(t, "Since is the time of the grant", func() bool {
		h, err := b.Holder(t.Context(), "k")
		return err == nil && h.Since.Sub(granted).Abs() < time.Second
	})
}

func TestServerDeletesParentsOfClosedClient(t *testing.T) {
	t.Parallel()
	p := placeOn(t, zktest.Start(t, zktest.Options{JavaArgs: []string{"-Dznode.container.checkIntervalMs=10"}}))
	s := openStore(t, p.url)
	for i := range 1000 { // races with the server's deletions
		release(t, s, grant(t, s, request(strconv.Itoa(i%10))))
	}
	check(t, s.Close(t.Context()))
	p.awaitChildren("", 0)
}

func TestServerWithoutItsData(t *testing.T) {
	t.Parallel()
	link, url := newPlace(t).link()
	c := openClient(t, url)
	lease := c.lock("k")
	link.Redirect(zktest.Start(t, zktest.Options{}).Addr())
	link.Reset()
	testutil.Receive(t, "the loss", lease.Context().Done())
	wantError(t, lease.Unlock(), holdfast.ErrLost, "")
	c.lock("k")
}

func TestSlowEnsemble(t *testing.T) {
	link, _ := newPlace(t).link()
	link.Delay(300 * time.Millisecond)
	c, err := New(slices.Repeat([]string{link.Addr()}, 3), nil)
	check(t, err)
	defer c.Close(t.Context())
	check(t, c.Ping(t.Context()))
}

func TestServerThatRequiresSASL(t *testing.T) {
	t.Parallel()
	serverWith := func(schemes string) string {
		return zktest.Start(t, zktest.Options{Settings: []string{
			"authProvider.1=org.apache.zookeeper.server.auth.SASLAuthenticationProvider",
			"enforce.auth.enabled=true", "enforce.auth.schemes=" + schemes,
		}}).URL(t)
	}
	url := serverWith("sasl")
	for range 30 { // The first requests of a connection race for the refusal.
		wantError(t, openStore(t, withUser(url, "app:secret")).Ping(t.Context()), holdfast.ErrRefused, "add digest to its enforce.auth.schemes")
	}
	url = serverWith("sasl,digest")
	wantError(t, openStore(t, url).Ping(t.Context()), holdfast.ErrRefused, "give a user and a password")
	s, r := openStore(t, withUser(url, "app:secret")), request("k")
	grant(t, s, r)
	forget(s, r)
	reconnect(t, s)
	testutil.Eventually(t, "the session's nodes are listed", func() bool { return s.find(r.Name, r.Owner) != nil })
}
