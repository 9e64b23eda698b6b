//go:build soak

package integration

import (
	"fmt"
	"os"
	"strconv"
	"strings"
	"testing"
)

// openLog opens an event log that several processes share. Each line is one append,
// so the lines are in event order:
//
//	WORKER request NAME   before Lock
//	WORKER granted TOKEN  while the lock is held
//	WORKER lost           Unlock returned ErrLost
//	flush, flushed        before and after FLUSHALL
func openLog(tb testing.TB, path string) *os.File {
	tb.Helper()
	log, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_APPEND, 0o600)
	if err != nil {
		tb.Fatal(err)
	}
	tb.Cleanup(func() { log.Close() })
	return log
}

func logEvent(tb testing.TB, log *os.File, fields ...any) {
	if _, err := fmt.Fprintln(log, fields...); err != nil {
		tb.Error(err)
	}
}

// checkTokenLog checks the grants in a log and returns their number. Each token must
// exceed all that were logged before it for the same lock. A flush allows two holders,
// which may log in either order. A grant that overlaps a flush must therefore exceed
// only the tokens logged before its request.
func (e *testEnv) checkTokenLog(path string) (n int) {
	e.Helper()
	text, err := os.ReadFile(path)
	if err != nil {
		e.Fatal(err)
	}
	requests, highest, flushes := map[string]loggedRequest{}, map[string]int64{}, 0
	for line := range strings.Lines(string(text)) {
		w := strings.Fields(line)
		if len(w) == 1 {
			flushes++
			continue
		}
		r := requests[w[0]]
		exclusive := r.flushes == flushes && flushes%2 == 0
		switch w[1] {
		case "request":
			requests[w[0]] = loggedRequest{name: w[2], highest: highest[w[2]], flushes: flushes}
		case "granted":
			token, err := strconv.ParseInt(w[2], 10, 64)
			if err != nil {
				e.Fatal(err)
			}
			if exclusive {
				r.highest = highest[r.name]
			}
			if token <= r.highest {
				e.Errorf("%s: token %d after %d", r.name, token, r.highest)
			}
			highest[r.name] = max(token, highest[r.name])
			n++
		case "lost":
			if exclusive {
				e.Errorf("%s was lost without a flush", r.name)
			}
		}
	}
	return n
}

// A loggedRequest is a worker's latest request.
type loggedRequest struct {
	name    string
	highest int64 // the lock's highest token at the time of the request
	flushes int   // the number of flush and flushed lines before the request
}
