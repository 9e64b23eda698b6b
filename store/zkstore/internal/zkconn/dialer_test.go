package zkconn

import (
	"sync/atomic"
	"testing"

	"github.com/go-zookeeper/zk"

	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
	"github.com/holdfast-go/holdfast/internal/testutil/zktest"
)

func TestNextConnectionResumesTheSessionOnAnotherServer(t *testing.T) {
	addr := zktest.Shared(t).Addr()
	d := newDialer(t, servertest.NewLink(t, addr).Addr(), servertest.NewLink(t, addr).Addr())
	d.SessionExpired = func() { t.Error("the session was reported as expired") }
	old := connect(t, d, nil)
	old.Fail(nil)
	next := connect(t, d, old)
	if next.SessionID() != old.SessionID() || next.Addr == old.Addr {
		t.Errorf("the session %x at %s was followed by %x at %s", old.SessionID(), old.Addr, next.SessionID(), next.Addr)
	}
}

func TestExpiredSessionIsReportedAndReplaced(t *testing.T) {
	d, reports := newDialer(t, zktest.Shared(t).Addr()), 0
	d.SessionExpired = func() { reports++ }
	old := connect(t, d, nil)
	old.Close() // ends the session
	old.Fail(zk.ErrClosing)
	if next := connect(t, d, old); reports != 1 || next.SessionID() == old.SessionID() {
		t.Errorf("the session %x was followed by %x, after %d reports", old.SessionID(), next.SessionID(), reports)
	}
}

func TestLoginReportsTheMeasuredLimit(t *testing.T) {
	d := newDialer(t, zktest.Shared(t).Addr())
	var limit atomic.Int64
	d.Pace = func(attempts int) { limit.Store(int64(attempts)) }
	connect(t, d, nil)
	if limit.Load() == 0 {
		t.Error("Connect has returned, but Pace has got no limit")
	}
}
