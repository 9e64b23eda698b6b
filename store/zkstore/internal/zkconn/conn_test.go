package zkconn

import (
	"context"
	"errors"
	"strconv"
	"sync"
	"testing"
	"time"

	"github.com/go-zookeeper/zk"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
	"github.com/holdfast-go/holdfast/internal/testutil/zktest"
)

// No goroutine is left to close a connection whose handshake ends after the tasks have stopped.
func TestLateConnectionIsClosed(t *testing.T) {
	d := newDialer(t, zktest.Shared(t).Addr())
	servers, err := d.resolve()
	check(t, err)
	d.Tasks.Stop()
	if _, err = d.dial(t.Context(), servers[0], session{}); !errors.Is(err, driver.ErrClosed) {
		t.Errorf("got the error %v, want %q", err, driver.ErrClosed)
	}
}

func TestFailedWriteSparesItsBatch(t *testing.T) {
	d := newDialer(t, zktest.Shared(t).Addr())
	c := connect(t, d, nil)
	var writes sync.WaitGroup
	for i := range 200 {
		node, want := "/", error(nil)
		if i%5 == 0 {
			node, want = d.Root, zk.ErrNoNode
		}
		writes.Go(func() {
			if _, err := c.Write(strconv.Itoa(i), &zk.CheckVersionRequest{Path: node, Version: -1}); err != want {
				t.Errorf("write %d returned %v, want %v", i, err, want)
			}
		})
	}
	writes.Wait()
}

func TestConnectionThatRepliesDuringItsCheckStays(t *testing.T) {
	t.Parallel()
	d, sent := newDialer(t, zktest.Shared(t).Addr()), time.Now()
	c := connect(t, d, nil)
	c.FailIfDead(sent)
	check(t, context.Cause(c.Context()))
}

func TestSilentConnectionFailsIfItsServerAnswersAnother(t *testing.T) {
	t.Parallel()
	link := servertest.NewLink(t, zktest.Shared(t).Addr())
	c := connect(t, newDialer(t, link.Addr()), nil)
	link.Forget()
	c.FailIfDead(time.Now())
	if cause := context.Cause(c.Context()); cause != errDeadConn {
		t.Errorf("the connection's error is %v, want %q", cause, errDeadConn)
	}
}

func TestBrokenConnectionStaysFailed(t *testing.T) {
	link := servertest.NewLink(t, zktest.Shared(t).Addr())
	c := connect(t, newDialer(t, link.Addr()), nil)
	link.Reset()
	testutil.Receive(t, "the failure", c.Context().Done())
	if err := c.Classify(c.Barrier()); !errors.Is(err, driver.ErrUnknown) {
		t.Errorf("a later request returned %v, want %q", err, driver.ErrUnknown)
	}
}
