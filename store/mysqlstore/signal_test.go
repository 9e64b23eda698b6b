package mysqlstore

import (
	"bytes"
	"context"
	"errors"
	"math/rand/v2"
	"net"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
	"github.com/holdfast-go/holdfast/store/internal/sqlstore"
	"github.com/holdfast-go/holdfast/store/mysqlstore/mysqltest"
)

func (f *fixture) openSignals() sqlstore.SignalSession {
	f.tb.Helper()
	s, err := f.backend.OpenSignals(f.tb.Context())
	check(f.tb, err)
	f.tb.Cleanup(s.Close)
	return s
}

// awaitedSignal returns the quoted name of a lock that blocks a session of the URL's database.
func awaitedSignal(tb testing.TB, url string) string {
	return mysqltest.Exec(tb, url, "SELECT REGEXP_SUBSTR(info, '.holdfast:[0-9a-f]+.') FROM information_schema.processlist WHERE db = DATABASE() AND state = 'User lock' AND info LIKE '%IS_FREE_LOCK%'")
}

func isRaised(tb testing.TB, url, name string) bool {
	return mysqltest.Exec(tb, url, "SELECT IS_FREE_LOCK("+name+")") == "0"
}

func TestSignalStates(t *testing.T) {
	t.Parallel()
	url, ctx := newURL(t), t.Context()
	f := open(t, url)
	holder, waiter := f.openSignals(), f.openSignals()
	ids := []int64{rand.Int64(), rand.Int64()}
	await := func(want sqlstore.SignalState) error {
		got, err := waiter.Await(ctx, ids[1])
		if got != want {
			t.Errorf("Await = %d, want %d", got, want)
		}
		return err
	}
	check(t, await(sqlstore.SignalAbsent))
	check(t, holder.Set(ctx, ids, []int64{rand.Int64()}))
	check(t, await(sqlstore.SignalRaised))

	// The next wait must not time out on a slow machine.
	f.backend.statements["signal_await"] = strings.Replace(f.backend.statements["signal_await"], ", 1)", ", 600)", 1)
	result := background(t, func() error { return await(sqlstore.SignalLowered) })
	name := signalName(ids[1])
	testutil.Eventually(t, "a wait for the signal", func() bool { return awaitedSignal(t, url) == name })
	check(t, errors.Join(holder.Set(ctx, nil, ids[1:]), result()))
	if isRaised(t, url, name) || !isRaised(t, url, signalName(ids[0])) {
		t.Error("the waiter has kept the lock, or the holder has lowered both")
	}
}

// The server logs a connection that is closed during a statement, and operators alert on that.
func TestCanceledWaitKeepsItsConnection(t *testing.T) {
	t.Parallel()
	url, id := newURL(t), rand.Int64()
	f := open(t, url)
	f.backend.statements["signal_await"] = strings.Replace(f.backend.statements["signal_await"], ", 1)", ", 600)", 1)
	holder, waiter := f.openSignals(), f.openSignals()
	waiter.(*signalSession).grace = time.Minute // the machine may be slow
	check(t, holder.Set(t.Context(), []int64{id}, nil))
	ctx, cancel := context.WithCancel(t.Context())
	result := background(t, func() error { _, err := waiter.Await(ctx, id); return err })
	testutil.Eventually(t, "a wait for the signal", func() bool { return awaitedSignal(t, url) != "" })
	cancel()
	_ = result() // only MySQL reports the interruption
	check(t, waiter.Set(t.Context(), nil, []int64{id}))
}

// This is not parallel, because other tests could use too many of the server's connections.
func TestWaiterBlocksOnTheHoldersSignal(t *testing.T) {
	for name, end := range map[string]func(t *testing.T, url string, holder, waiter *fixture, h driver.Hold){
		"release": func(_ *testing.T, _ string, holder, waiter *fixture, h driver.Hold) {
			holder.release(h)
			waiter.acquire("k")
		},
		"the session and the row vanish": func(t *testing.T, url string, holder, waiter *fixture, h driver.Hold) {
			check(t, holder.Close(t.Context()))
			mysqltest.Exec(t, url, "DELETE FROM holdfast_locks")
			waiter.wantHeld("k", h.Owner)
		},
	} {
		t.Run(name, func(t *testing.T) {
			url := newURL(t)
			holder, waiter := open(t, url), open(t, url)
			h := holder.acquire("k")
			var signal string
			testutil.Eventually(t, "a wait for the signal", func() bool {
				// A waiter soon gives up on a signal that a slow holder has not raised yet.
				b, _ := errors.AsType[*driver.Busy](waiter.try("k"))
				t.Cleanup(waiter.Watch(request("k"), b, func() {}))
				signal = awaitedSignal(t, url)
				return signal != ""
			})
			end(t, url, holder, waiter, h)
			testutil.Eventually(t, "the end of the signal", func() bool { return !isRaised(t, url, signal) })
		})
	}
}

// A pooledConn changes the session's ID in the greeting, as a pooler does.
type pooledConn struct {
	net.Conn
	greeted bool
}

func (c *pooledConn) Read(p []byte) (int, error) {
	n, err := c.Conn.Read(p)
	if !c.greeted {
		c.greeted = true
		p[4+bytes.IndexByte(p[4:], 0)+1]++
	}
	return n, err
}

func TestPoolerSeesNoSessionLock(t *testing.T) {
	s := mysqltest.Shared(t)
	link := servertest.NewLink(t, s.Addr())
	f := open(t, link.URL(s.URL(t)))
	dial := f.backend.connector.dial
	f.backend.connector.dial = func(ctx context.Context, network, addr string) (net.Conn, error) {
		conn, err := dial(ctx, network, addr)
		return &pooledConn{Conn: conn}, err
	}
	_, err := f.backend.OpenSignals(t.Context())
	wantError(t, err, errors.ErrUnsupported, "")
	if sent := link.Requests("_LOCK("); len(sent) > 0 {
		t.Errorf("the client has sent %q", sent)
	}
	testutil.Eventually(t, "the connection to close", func() bool { return link.Connections() == 0 })
}

func TestSwappedSessionTakesNoLock(t *testing.T) {
	url, id := newURL(t), rand.Int64()
	f := open(t, url)
	a, b := f.openSignals().(*signalSession), f.openSignals().(*signalSession)
	a.conn, b.conn = b.conn, a.conn
	wantError(t, a.Set(t.Context(), []int64{id}, nil), errors.ErrUnsupported, "")
	if isRaised(t, url, signalName(id)) {
		t.Error("the lock is left in another session")
	}
}
