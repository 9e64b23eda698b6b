//go:build soak

package redisstore_test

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

// setLink sets the one link of the network up or down.
func setLink(t *testing.T, up bool) {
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

// orphans returns in how many hundredths of a second the kernel sends again what
// connections have left that their programs have closed.
func orphans(t *testing.T) (due []int64) {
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

// TestFaultRetransmission: the link goes down under an acquire, whose caller gives
// up and closes the connection. When the link is up again the kernel still delivers
// it, after another acquire and its release. It takes nothing; the same request with
// more time, sent in the same way, takes a lock for nobody.
func TestFaultRetransmission(t *testing.T) {
	t.Parallel()
	if !redistest.Isolated(t) {
		return
	}
	setLink(t, true)
	x := newRig(t, setup{timeout: time.Second})
	x.unlock(x.take("ghost", time.Minute))
	args := arguments(x.sent(x.acquire, "ghost"))
	args[argNotAfter] = int64(1) << 53
	raw, err := net.Dial("tcp", x.link.Addr())
	x.must(err)

	x.link.Record()
	setLink(t, false)
	try := begin(func() error { return asks["TryLock"](context.Background(), x.c.Mutex("k", nil)) })
	_, err = raw.Write(onWire(args))
	x.must(err)
	x.must(raw.Close())
	if err := testutil.Receive(x, "TryLock", try); !errors.Is(err, holdfast.ErrUnavailable) {
		t.Fatalf("TryLock: %v, want %v", err, holdfast.ErrUnavailable)
	}
	testutil.Eventually(x, "long before the next retransmission", func() bool {
		due := orphans(t)
		for _, d := range due {
			if d < 250 {
				return false
			}
		}
		return len(due) >= 2
	})
	setLink(t, true)
	l := x.lock(x.c, "k", nil)
	mine := x.owner("k")
	x.unlock(l)

	acquires := x.wire(x.acquire, "k")
	testutil.Eventually(x, "delivered", func() bool { return len(x.link.Requests(acquires)) == 2 && x.held("ghost") })
	late := x.link.Requests(acquires)[1]
	if strings.Contains(late, mine) {
		t.Fatal("the first acquire came before the second, in spite of the kernel's timer")
	}
	x.link.WaitReply(t, late)
	if x.held("k") {
		t.Errorf("%s took the lock for nobody", x.owner("k"))
	}
	x.close()
	if x.held("k") {
		t.Errorf("%s has the lock, though its client has closed", x.owner("k"))
	}
}

// onWire is the opposite of arguments.
func onWire(args []any) []byte {
	b := fmt.Appendf(nil, "*%d\r\n", len(args))
	for _, arg := range args {
		text := fmt.Sprint(arg)
		b = fmt.Appendf(b, "$%d\r\n%s\r\n", len(text), text)
	}
	return b
}
