package etcdstore

import (
	"context"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
	"github.com/holdfast-go/holdfast/store/etcdstore/etcdtest"
)

// timeOut lets renewals time out on a silent link until the client opens another connection.
func timeOut(t *testing.T, s *Store, h driver.Hold, link *servertest.Link) {
	link.ClearHistory()
	testutil.Eventually(t, "the connection is being checked", func() bool {
		ctx, cancel := context.WithTimeout(t.Context(), 20*time.Millisecond)
		defer cancel()
		_ = renew(ctx, s, h) // It fails unless the connection has just been replaced.
		return len(link.Requests("PRI * HTTP/2")) > 0
	})
}

func TestDeadConnectionToOneAddressIsReplaced(t *testing.T) {
	t.Parallel()
	server := etcdtest.Shared(t)
	link := servertest.NewLink(t, server.Addr())
	s := openStore(t, link.URL(server.URL(t)))
	h := acquire(t, s, request("a"))
	for range 2 {
		watch := s.etcd.Watch([]byte("unchanged"))
		testutil.Receive(t, "the start of the watch", watch.Started)
		link.Forget()
		overdue := background(func() error { return renew(t.Context(), s, h) })
		timeOut(t, s, h, link)
		servertest.Check(t, testutil.Receive(t, "the overdue renewal", overdue))
		testutil.Receive(t, "the end of the watch", watch.Done)
		watch.Stop()
	}
}

func TestStalledServerKeepsItsConnection(t *testing.T) {
	t.Parallel()
	server := etcdtest.Shared(t)
	link := servertest.NewLink(t, server.Addr())
	s := openStore(t, link.URL(server.URL(t)))
	h := acquire(t, s, request("a"))
	// The new connection gets no reply even after the stall, so the order of the replies is certain.
	stalled := servertest.NewLink(t, server.Addr())
	stalled.HoldRequests()
	link.Redirect(stalled.Addr())
	link.HoldReplies()
	timeOut(t, s, h, link)
	link.Resume()
	servertest.Check(t, testutil.Receive(t, "the renewal", background(func() error { return renew(t.Context(), s, h) })))
	stalled.Resume()
	testutil.Eventually(t, "the new connection is closed", func() bool { return stalled.Connections() == 0 })
}
