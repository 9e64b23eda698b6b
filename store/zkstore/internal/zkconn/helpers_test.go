package zkconn

import (
	"testing"
	"time"

	"github.com/go-zookeeper/zk"
	"go.uber.org/goleak"

	"github.com/holdfast-go/holdfast/internal/task"
	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
)

// long is a session timeout that no test reaches.
const long = 10 * time.Minute

func TestMain(m *testing.M) {
	goleak.VerifyTestMain(m, goleak.IgnoreAnyFunction(servertest.ProcessGoroutine))
}

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// newDialer returns a Dialer whose root does not exist.
func newDialer(t *testing.T, servers ...string) *Dialer {
	d := &Dialer{
		Servers: servers, Root: "/" + t.Name(), SessionTimeout: long, Timeout: testutil.Timeout,
		Tasks: task.NewGroup(),
		Pace:  func(int) {}, NodeChanged: func(zk.Event) {}, SessionExpired: func() {},
	}
	t.Cleanup(func() {
		d.Tasks.Stop()
		d.Tasks.Wait()
	})
	return d
}

// connect returns a connection that ends with the test. It resumes the session of old, unless that is nil.
func connect(t *testing.T, d *Dialer, old *Conn) *Conn {
	t.Helper()
	c, err := d.Connect(old, nil)
	check(t, err)
	t.Cleanup(func() { c.Fail(nil) })
	return c
}
