package redisstore_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
	"github.com/holdfast-go/holdfast/store/redisstore"
)

// alone returns a site whose server nobody else uses, and what is sent to it.
func alone(t *testing.T, layout redisstore.Layout) (*site, *redistest.Monitor) {
	s := newSite(t, redistest.Start(t, redistest.Spec{}), layout)
	return s, s.Monitor()
}

// sent returns the commands that clients have sent since the monitor's last
// look. Writing a client's record is "record".
func sent(m *redistest.Monitor) (commands []string) {
	for _, c := range m.Seen() {
		name := strings.ToLower(c.Args[0])
		switch {
		case c.From == "lua":
			continue
		case strings.HasPrefix(name, "eval") && strings.Contains(strings.Join(c.Args, " "), "{hf:clients}"):
			name = "record"
		}
		commands = append(commands, name)
	}
	return commands
}

// TestCommandsPerLock: a cycle is two commands, one to lock and one to unlock.
// The first one of a client also connects, looks at the server, leaves the
// client's record, and sends the scripts to a server that does not know them.
func TestCommandsPerLock(t *testing.T) {
	t.Parallel()
	for _, layout := range []redisstore.Layout{redisstore.HashLayout, redisstore.StringLayout} {
		t.Run(string(layout), func(t *testing.T) {
			look := []string{"time", "info", "info", "eval", "eval"}
			first := slices.Concat([]string{"hello"}, look, look, []string{"record", "evalsha", "evalsha", "eval"})
			s, m := alone(t, layout)
			locks, store := openStore(t, s.url(s.Addr()), *unhurried)
			redisstore.PausePresence(store) // see TestShortHoldsAreNotListed
			s.cycle(m, locks, first)
			for range 100 {
				s.cycle(m, locks, []string{"evalsha", "evalsha"})
			}
		})
	}
}

// cycle locks and unlocks, and wants just that to be sent.
func (s *site) cycle(m *redistest.Monitor, locks *holdfast.Client, want []string) {
	s.Helper()
	s.unlock(s.lock(locks, "name", nil))
	got := sent(m)
	if !slices.Equal(got, want) {
		s.Fatalf("a cycle sent %q, want %q", got, want)
	}
}
