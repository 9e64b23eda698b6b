//go:build soak

package integration

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"strconv"
	"strings"
	"testing"
	"time"
	"unsafe"

	"golang.org/x/sys/unix"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
)

// setLoopback sets the loopback interface of the test's network namespace up or down.
func setLoopback(t *testing.T, up bool) {
	t.Helper()
	s, err := unix.Socket(unix.AF_INET, unix.SOCK_DGRAM|unix.SOCK_CLOEXEC, 0)
	if err != nil {
		t.Fatal(err)
	}
	defer unix.Close(s)
	request := struct {
		name  [unix.IFNAMSIZ]byte
		flags uint16
		_     [22]byte
	}{name: [unix.IFNAMSIZ]byte{'l', 'o'}}
	if up {
		request.flags = unix.IFF_UP
	}
	if _, _, errno := unix.Syscall(unix.SYS_IOCTL, uintptr(s), unix.SIOCSIFFLAGS, uintptr(unsafe.Pointer(&request))); errno != 0 {
		t.Fatal(errno)
	}
}

// retransmitTimers returns the time until the next retransmission, in hundredths of a
// second, of each closed socket that has unacknowledged data.
func retransmitTimers(t *testing.T) (due []int64) {
	t.Helper()
	table, err := os.ReadFile("/proc/net/tcp")
	if err != nil {
		t.Fatal(err)
	}
	for line := range strings.Lines(string(table)) {
		const state, timer, finWait1 = 3, 5, "04"
		if f := strings.Fields(line); f[state] == finWait1 && strings.HasPrefix(f[timer], "01:") {
			n, err := strconv.ParseInt(f[timer][len("01:"):], 16, 64)
			if err != nil {
				t.Fatal(err)
			}
			due = append(due, n)
		}
	}
	return due
}

// TestFaultRetransmission takes the network down during an acquire, which times out and
// closes its connection. When the network is back, the kernel still delivers the
// request, after another acquire and its release. The request must have no effect. As a
// control, a request with a later deadline is sent the same way and does create an
// orphaned hold.
func TestFaultRetransmission(t *testing.T) {
	t.Parallel()
	if !redistest.Isolated(t) {
		return
	}
	setLoopback(t, true)
	e := newFaultEnv(t, faultConfig{timeout: time.Second})
	e.unlock(e.acquire("control", time.Minute))
	args := decodeRequest(e.firstRequest(e.acquireSHA, "control"))
	args[argNotAfter] = int64(1) << 53
	raw, err := net.Dial("tcp", e.link.Addr())
	e.must(err)

	e.link.ClearHistory()
	setLoopback(t, false)
	try := async(func() error { return acquireCalls["TryLock"](context.Background(), e.client.Mutex("k", nil)) })
	_, err = raw.Write(encodeRequest(args))
	e.must(err)
	e.must(raw.Close())
	if err := testutil.Receive(e, "TryLock", try); !errors.Is(err, holdfast.ErrUnavailable) {
		t.Fatalf("TryLock: %v, want %v", err, holdfast.ErrUnavailable)
	}
	testutil.Eventually(e, "the next retransmission is at least 2.5s away", func() bool {
		due := retransmitTimers(t)
		for _, d := range due {
			if d < 250 {
				return false
			}
		}
		return len(due) >= 2
	})
	setLoopback(t, true)
	l := e.lock(e.client, "k", nil)
	mine := e.owner("k")
	e.unlock(l)

	acquires := e.requestPattern(e.acquireSHA, "k")
	testutil.Eventually(e, "both requests are retransmitted", func() bool { return len(e.link.Requests(acquires)) == 2 && e.isHeld("control") })
	late := e.link.Requests(acquires)[1]
	if strings.Contains(late, mine) {
		t.Fatal("the first acquire was retransmitted before the second was sent")
	}
	e.link.WaitReply(t, late)
	if e.isHeld("k") {
		t.Errorf("the late acquire created an orphaned hold for %s", e.owner("k"))
	}
	e.closeClient()
	if e.isHeld("k") {
		t.Errorf("%s holds the lock after its client closed", e.owner("k"))
	}
}

// encodeRequest is the inverse of decodeRequest.
func encodeRequest(args []any) []byte {
	b := fmt.Appendf(nil, "*%d\r\n", len(args))
	for _, arg := range args {
		text := fmt.Sprint(arg)
		b = fmt.Appendf(b, "$%d\r\n%s\r\n", len(text), text)
	}
	return b
}
