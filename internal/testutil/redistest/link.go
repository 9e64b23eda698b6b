package redistest

import (
	"bufio"
	"io"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
)

// A Link is a [servertest.Link] that matches and records requests as complete RESP
// commands in wire format, however they were split into packets. TLS traffic is
// handled as raw chunks.
type Link struct {
	*servertest.Link
	tb testing.TB
}

// NewLink starts a proxy for a TCP address. It is closed when the test ends.
func NewLink(tb testing.TB, target string) *Link {
	tb.Helper()
	return &Link{servertest.NewFramedLink(tb, target, servertest.Framing{First: '*', Read: readRequest}), tb}
}

// Replay simulates late duplicates by resending each recorded request that
// contains match. It bypasses the link and uses one new connection as the
// default user. The replies have the types listed at [Server.Do].
func (l *Link) Replay(match string) []any {
	l.tb.Helper()
	requests := l.Requests(match)
	if len(requests) == 0 {
		l.tb.Fatalf("redistest: no request %q to replay", match)
	}
	nc, err := l.DialTarget()
	if err != nil {
		l.tb.Fatal(err)
	}
	defer nc.Close()
	c, err := newConn(nc)
	var replies []any
	for _, text := range requests {
		if err == nil {
			_, err = c.Write([]byte(text))
		}
		var reply any
		if err == nil {
			reply, err = readReply(c.r)
		}
		replies = append(replies, reply)
	}
	if err != nil {
		l.tb.Fatalf("redistest: replay of %q: %v", match, err)
	}
	return replies
}

// readRequest reads one RESP command, which is an array of bulk strings.
func readRequest(r *bufio.Reader) (text []byte, err error) {
	readLength := func() int {
		line, readErr := r.ReadString('\n')
		err = readErr
		text = append(text, line...)
		n, _ := strconv.Atoi(strings.Trim(line, "*$\r\n"))
		return n
	}
	for range readLength() {
		n := readLength() + len("\r\n")
		if err != nil {
			break
		}
		start := len(text)
		text = slices.Grow(text, n)[:start+n]
		n, err = io.ReadFull(r, text[start:])
		text = text[:start+n]
	}
	return text, err
}
