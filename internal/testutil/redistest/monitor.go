package redistest

import (
	"crypto/rand"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast/internal/testutil"
)

// A Monitor records the commands that a server executes.
type Monitor struct {
	tb     testing.TB
	server *Server
	conn   *conn
}

// A Command is one entry of MONITOR output.
type Command struct {
	From string   // the client's address, or "lua"
	Args []string // the command name and arguments, as sent
}

// Monitor records commands until the test ends or the server exits.
func (s *Server) Monitor() *Monitor {
	s.tb.Helper()
	c, err := s.dial()
	if err == nil {
		s.tb.Cleanup(func() { c.Close() })
		_, err = c.do("MONITOR")
	}
	if err != nil {
		s.tb.Fatal(err)
	}
	return &Monitor{s.tb, s, c}
}

// Commands returns the commands executed since the previous call, or since the
// monitor started. It includes commands sent with Do and omits AUTH.
func (m *Monitor) Commands() []Command {
	m.tb.Helper()
	mark := rand.Text()
	m.server.Do("ECHO", mark)
	if err := m.conn.SetDeadline(time.Now().Add(testutil.Timeout)); err != nil {
		m.tb.Fatal(err)
	}
	var seen []Command
	for {
		reply, err := m.conn.reply()
		if err != nil {
			m.tb.Fatalf("redistest: monitor: %v", err)
		}
		c := parseMonitorLine(reply.(string))
		if slices.Equal(c.Args, []string{"ECHO", mark}) {
			return seen
		}
		if c.Args[0] != "AUTH" {
			seen = append(seen, c)
		}
	}
}

// parseMonitorLine parses a line such as 1700000000.123456 [0 127.0.0.1:5000]
// "get" "k".
func parseMonitorLine(line string) (c Command) {
	_, line, _ = strings.Cut(line, " [")
	_, line, _ = strings.Cut(line, " ")
	c.From, line, _ = strings.Cut(line, "] ")
	for {
		quoted, err := strconv.QuotedPrefix(line)
		if err != nil {
			return c
		}
		arg, _ := strconv.Unquote(quoted)
		c.Args = append(c.Args, arg)
		line = strings.TrimPrefix(line[len(quoted):], " ")
	}
}
