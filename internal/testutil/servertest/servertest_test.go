package servertest

import (
	"fmt"
	"io"
	"net"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast/internal/testutil"
)

func TestRunCleansUp(t *testing.T) {
	testutil.NeedCommand(t, "sh")
	for _, fails := range []bool{false, true} {
		var dir string
		stop, err := Run(func(tb testing.TB) {
			dir = Dir(tb)
			if fails {
				Start(tb, &Process{Path: "sh", Args: []string{"-c", "echo $((6*7)) errors"}, Dir: dir, Ready: func() error { return io.EOF }})
			}
		})
		if (err != nil) != fails || fails && !strings.Contains(err.Error(), "42 errors") {
			t.Errorf("Run = %v, want an error with the log: %v", err, fails)
		}
		if _, err := os.Stat(dir); (err != nil) != fails {
			t.Errorf("after Run: %v, want the directory removed: %v", err, fails)
		}
		stop()
		if _, err := os.Stat(dir); err == nil {
			t.Error("the directory exists after stop")
		}
	}
}

// The faults themselves are tested on a real server in package redistest.
func TestLinkWithoutFraming(t *testing.T) {
	listener, err := net.Listen("tcp", Addr(t))
	Check(t, err)
	defer listener.Close()
	link := NewLink(t, listener.Addr().String())
	link.DropReplies("\x00\xff")
	client, err := net.Dial("tcp", link.Addr())
	Check(t, err)
	defer client.Close()
	Check(t, client.SetDeadline(time.Now().Add(testutil.Timeout)))
	server, err := listener.Accept()
	Check(t, err)
	defer server.Close()
	go io.Copy(server, server)

	fmt.Fprint(client, "*")
	_, err = client.Read(make([]byte, 1))
	Check(t, err)
	fmt.Fprint(client, "a\x00\xffb")
	link.WaitReply(t, "\x00\xff")
	link.WaitDroppedReply(t, "b")
	link.Heal()
	if rest, _ := io.ReadAll(client); len(rest) > 0 {
		t.Errorf("the client received %q after the pattern", rest)
	}
}
