//go:build soak

package zkstore

import (
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/store/internal/storetest"
)

func TestManyFairCalls(t *testing.T) {
	p := newPlace(t)
	c, err := holdfast.Open(t.Context(), p.url, nil)
	check(t, err)
	defer c.Close(t.Context())
	storetest.ManyFairCalls(t, c, 1000, func() int { return len(p.children("a")) / 2 })
}

func TestManyReaders(t *testing.T) {
	const readers = 1000
	p := newPlace(t)
	c, other := openClient(t, p.url), openClient(t, p.url)
	writer, err := other.RWMutex("a", nil).Lock(t.Context())
	check(t, err)
	granted := storetest.StartReaders(t, c.Client, "a", readers)
	p.awaitChildren("a", 2*(readers+1))
	check(t, writer.Downgrade(t.Context()))
	leases := granted()
	if hs, err := c.HoldersOf(t.Context(), "a"); len(hs) != readers+1 {
		t.Fatalf("HoldersOf returned %d holders, %v", len(hs), err)
	}
	for _, l := range append(leases, writer) {
		check(t, l.Unlock())
	}
	p.awaitChildren("a", 0)
}

func TestDeadWaitersExpireTogether(t *testing.T) {
	t.Parallel()
	const timeout = 4 * time.Second
	p := newPlace(t)
	c := openClient(t, p.url)
	l := c.lock("a")
	link, url := p.link()
	for range 5 {
		busy(t, openStore(t, url+"?session_timeout="+timeout.String()), request("a"))
	}
	link.Refuse()
	link.Reset()
	died := time.Now()
	check(t, l.Unlock())
	c.lock("a")
	if d := time.Since(died); d > 2*timeout {
		t.Errorf("the waiters kept the lock for %v, want about %v", d, timeout)
	}
}
