package redistest

import (
	"net"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast/internal/testutil"
)

// A request is one that arrived at a link.
type request struct {
	text     string
	answered bool // the server has said something after it was delivered
}

// Record forgets what has arrived. A link starts with Record.
func (l *Link) Record() { l.pull(func() { l.seen, l.lost = nil, nil }) }

// Requests returns the requests that have arrived since Record and contain a
// text, as they are on the wire.
func (l *Link) Requests(match string) []string {
	l.mu.Lock()
	defer l.mu.Unlock()
	var texts []string
	for _, r := range l.seen {
		if strings.Contains(r.text, match) {
			texts = append(texts, r.text)
		}
	}
	return texts
}

// WaitRequest waits for a request that contains a text to arrive at the link,
// unless one has since Record. It may be on its way, withheld or dropped then.
func (l *Link) WaitRequest(tb testing.TB, match string) {
	tb.Helper()
	l.await(tb, match, func() bool { return l.saw(match, func(*request) bool { return true }) })
}

// WaitReply waits for an answer to arrive at the link on the connection of such a
// request, unless one has since Record: then the server has executed it.
func (l *Link) WaitReply(tb testing.TB, match string) {
	tb.Helper()
	l.await(tb, match, func() bool { return l.saw(match, func(r *request) bool { return r.answered }) })
}

// WaitLoss waits for the link to swallow something that the server says and that
// contains a text.
func (l *Link) WaitLoss(tb testing.TB, match string) {
	tb.Helper()
	l.await(tb, match, func() bool {
		return slices.ContainsFunc(l.lost, func(text string) bool { return strings.Contains(text, match) })
	})
}

// saw reports whether a request has arrived that contains a text and is as wanted.
// Callers hold l.mu.
func (l *Link) saw(match string, wanted func(*request) bool) bool {
	return slices.ContainsFunc(l.seen, func(r *request) bool { return strings.Contains(r.text, match) && wanted(r) })
}

func (l *Link) await(tb testing.TB, match string, done func() bool) {
	tb.Helper()
	late := time.Now().Add(testutil.Timeout)
	defer l.wake(testutil.Timeout).Stop()
	l.mu.Lock()
	defer l.mu.Unlock()
	for !done() {
		if time.Now().After(late) {
			tb.Fatalf("redistest: within %v nothing with %q reached that point", testutil.Timeout, match)
		}
		l.changed.Wait()
	}
}

// Replay delivers again, as a late duplicate, each request since Record that
// contains a text: past the link, over one new connection of the default user. It
// returns the server's answers, in the form that Do has; errors are Error.
func (l *Link) Replay(match string) []any {
	l.tb.Helper()
	requests := l.Requests(match)
	if len(requests) == 0 {
		l.tb.Fatalf("redistest: no request %q to replay", match)
	}
	nc, err := net.DialTimeout("tcp", l.target, testutil.Timeout)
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
