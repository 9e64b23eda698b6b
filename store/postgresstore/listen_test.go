package postgresstore

import (
	"context"
	"crypto/sha256"
	"fmt"
	"testing"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/testutil"
)

func TestNotificationsShowNoName(t *testing.T) {
	t.Parallel()
	const name = "reset:bob@example.com"
	p, stranger := shared(t), shared(t)
	channel := p.role // Other tests use that of the default table.
	listener := stranger.begin("LISTEN " + channel + "; COMMIT")
	want := func(payload string) {
		t.Helper()
		ctx, cancel := context.WithTimeout(t.Context(), testutil.Timeout)
		defer cancel()
		n, err := listener.WaitForNotification(ctx)
		check(t, err)
		if n.Payload != payload {
			t.Errorf("the notification is %q, want %q", n.Payload, payload)
		}
	}
	s := openURL(t, p.base+"&table="+channel)
	h := s.acquire(name)
	p.exec("UPDATE " + channel + " SET waiters = '{1}'")
	s.release(h)
	hash := fmt.Sprintf("%x", sha256.Sum256([]byte(name)))
	want(hash)
	_, err := s.Put(t.Context(), driver.Put{Name: name, Version: 7, Data: []byte("x")})
	check(t, err)
	want(hash + ":7")
}
