package servertest

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast/internal/testutil"
)

// A request is data that a link has received from a client.
type request struct {
	text    string
	replied bool // the server sent data after this request was delivered
}

// ClearHistory clears the link's history of requests and dropped replies. A link
// records from the time it is created.
func (l *Link) ClearHistory() { l.update(func() { l.history, l.dropped = nil, nil }) }

// Bytes returns the number of bytes that the link has received from both sides.
func (l *Link) Bytes() int64 {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.bytes
}

// Requests returns the recorded requests that contain match, in wire format.
func (l *Link) Requests(match string) []string {
	l.mu.Lock()
	defer l.mu.Unlock()
	var texts []string
	for _, r := range l.history {
		if strings.Contains(r.text, match) {
			texts = append(texts, r.text)
		}
	}
	return texts
}

// WaitRequest waits until the link has recorded a request that contains match.
// The request may not have reached the server.
func (l *Link) WaitRequest(tb testing.TB, match string) {
	tb.Helper()
	l.await(tb, match, func() bool { return l.hasRequest(match, func(*request) bool { return true }) })
}

// WaitReply waits until the server has replied on the connection of a recorded
// request that contains match, which shows that the request was executed. The
// reply may not have reached the client.
func (l *Link) WaitReply(tb testing.TB, match string) {
	tb.Helper()
	l.await(tb, match, func() bool { return l.hasRequest(match, func(r *request) bool { return r.replied }) })
}

// WaitDroppedReply waits until the link has dropped a reply that contains match.
func (l *Link) WaitDroppedReply(tb testing.TB, match string) {
	tb.Helper()
	l.await(tb, match, func() bool {
		return slices.ContainsFunc(l.dropped, func(text string) bool { return strings.Contains(text, match) })
	})
}

// hasRequest reports whether a recorded request contains match and satisfies
// wanted. The caller must hold l.mu.
func (l *Link) hasRequest(match string, wanted func(*request) bool) bool {
	return slices.ContainsFunc(l.history, func(r *request) bool { return strings.Contains(r.text, match) && wanted(r) })
}

func (l *Link) await(tb testing.TB, match string, done func() bool) {
	tb.Helper()
	deadline := time.Now().Add(testutil.Timeout)
	defer l.wakeAfter(testutil.Timeout).Stop()
	l.mu.Lock()
	defer l.mu.Unlock()
	for !done() {
		if time.Now().After(deadline) {
			tb.Fatalf("servertest: timed out after %v waiting for traffic that matches %q", testutil.Timeout, match)
		}
		l.changed.Wait()
	}
}
