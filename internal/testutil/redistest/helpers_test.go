package redistest_test

import (
	"bufio"
	"errors"
	"fmt"
	"net"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast/internal/testutil"
)

// quietPeriod is how long tests wait to check that an event does not happen.
const quietPeriod = 50 * time.Millisecond

func dial(t *testing.T, network, addr string) net.Conn {
	t.Helper()
	c, err := net.Dial(network, addr)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { c.Close() })
	return c
}

// send sends the space-separated words of line as one command.
func send(t *testing.T, c net.Conn, line string) {
	t.Helper()
	words := strings.Fields(line)
	request := fmt.Sprintf("*%d\r\n", len(words))
	for _, word := range words {
		request += fmt.Sprintf("$%d\r\n%s\r\n", len(word), word)
	}
	err := c.SetDeadline(time.Now().Add(testutil.Timeout))
	if err == nil {
		_, err = c.Write([]byte(request))
	}
	if err != nil {
		t.Fatal(err)
	}
}

// mustReadLine returns the next reply line.
func mustReadLine(t *testing.T, c net.Conn) string {
	t.Helper()
	reply, err := readLine(c, testutil.Timeout)
	if err != nil {
		t.Fatal(err)
	}
	return reply
}

// roundTrip sends a command and returns the first line of its reply.
func roundTrip(t *testing.T, c net.Conn, line string) string {
	t.Helper()
	send(t, c, line)
	return mustReadLine(t, c)
}

// expectNoReply fails the test if a reply arrives within quietPeriod.
func expectNoReply(t *testing.T, c net.Conn) {
	t.Helper()
	if reply, err := readLine(c, quietPeriod); !errors.Is(err, os.ErrDeadlineExceeded) {
		t.Fatalf("got %q, %v; want nothing", reply, err)
	}
}

func readLine(c net.Conn, limit time.Duration) (string, error) {
	if err := c.SetDeadline(time.Now().Add(limit)); err != nil {
		return "", err
	}
	reply, err := bufio.NewReader(c).ReadString('\n')
	return strings.TrimSpace(reply), err
}
