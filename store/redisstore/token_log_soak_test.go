//go:build soak

package redisstore_test

import (
	"fmt"
	"os"
	"strconv"
	"strings"
	"testing"
)

// openLog opens a file to which processes append what they do, a line at a time, so
// that its order is that of events:
//
//	HAND ask NAME   before a lock is asked for
//	HAND got TOKEN  while it is held
//	HAND lost       Unlock has said so
//	flush, flushed  before and after the server forgets all locks
func openLog(tb testing.TB, path string) *os.File {
	tb.Helper()
	log, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_APPEND, 0o600)
	if err != nil {
		tb.Fatal(err)
	}
	tb.Cleanup(func() { log.Close() })
	return log
}

func note(tb testing.TB, log *os.File, what ...any) {
	if _, err := fmt.Fprintln(log, what...); err != nil {
		tb.Error(err)
	}
}

// grown checks the grants in a log, and returns how many there are. Each token is above
// all that were noted before, since its holder is alone. Where the server forgot locks
// meanwhile two may hold one, and note their tokens in any order: then it is above those
// that were noted before it was asked for.
func (s *site) grown(path string) (n int) {
	s.Helper()
	text, err := os.ReadFile(path)
	if err != nil {
		s.Fatal(err)
	}
	requests, most, flushes := map[string]request{}, map[string]int64{}, 0
	for line := range strings.Lines(string(text)) {
		w := words(line)
		if len(w) == 1 {
			flushes++
			continue
		}
		r := requests[w[0]]
		alone := r.flushes == flushes && flushes%2 == 0
		switch w[1] {
		case "ask":
			requests[w[0]] = request{name: w[2], most: most[w[2]], flushes: flushes}
		case "got":
			token, err := strconv.ParseInt(w[2], 10, 64)
			if err != nil {
				s.Fatal(err)
			}
			if alone {
				r.most = most[r.name]
			}
			if token <= r.most {
				s.Errorf("%s: token %d after %d", r.name, token, r.most)
			}
			most[r.name] = max(token, most[r.name])
			n++
		case "lost":
			if alone {
				s.Errorf("%s was lost, though the server had not forgotten it", r.name)
			}
		}
	}
	return n
}

// request is the latest of a hand.
type request struct {
	name    string
	most    int64 // the greatest token of name when it was asked for
	flushes int   // begun and ended by then
}
