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

// soon is how long tests wait for something that must not happen.
const soon = 50 * time.Millisecond

func dial(t *testing.T, network, addr string) net.Conn {
	t.Helper()
	c, err := net.Dial(network, addr)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { c.Close() })
	return c
}

// send sends a command of words.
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

// hear returns the next line of answers.
func hear(t *testing.T, c net.Conn) string {
	t.Helper()
	answer, err := listen(c, testutil.Timeout)
	if err != nil {
		t.Fatal(err)
	}
	return answer
}

// say sends a command and hears the first line of its answer.
func say(t *testing.T, c net.Conn, line string) string {
	t.Helper()
	send(t, c, line)
	return hear(t, c)
}

// silence fails the test if an answer comes.
func silence(t *testing.T, c net.Conn) {
	t.Helper()
	if answer, err := listen(c, soon); !errors.Is(err, os.ErrDeadlineExceeded) {
		t.Fatalf("got %q, %v; want nothing", answer, err)
	}
}

func listen(c net.Conn, limit time.Duration) (string, error) {
	if err := c.SetDeadline(time.Now().Add(limit)); err != nil {
		return "", err
	}
	answer, err := bufio.NewReader(c).ReadString('\n')
	return strings.TrimSpace(answer), err
}
