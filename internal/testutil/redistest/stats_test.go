package redistest_test

import (
	"maps"
	"reflect"
	"testing"

	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
)

func TestCommands(t *testing.T) {
	s := redistest.Start(t, redistest.Spec{})
	if got := s.Commands(); len(got) != 0 {
		t.Errorf("a new server has executed %v", got)
	}
	c := dial(t, "tcp", s.Addr())
	for range 3 {
		roundTrip(t, c, "GET k")
	}
	roundTrip(t, c, "CLIENT SETNAME me")
	s.Do("EVAL", `return redis.call('HSET', 'h', 'f', 1)`, 0)
	want := map[string]int{"get": 3, "eval": 1, "hset": 1, "client|setname": 1}
	if got := s.Commands(); !maps.Equal(got, want) {
		t.Errorf("executed %v, want %v", got, want)
	}
	s.ResetCommands()
	roundTrip(t, c, "PING")
	if got, want := s.Commands(), map[string]int{"ping": 1}; !maps.Equal(got, want) {
		t.Errorf("after ResetCommands executed %v, want %v", got, want)
	}
}

func TestClients(t *testing.T) {
	s := redistest.Start(t, redistest.Spec{})
	if got := s.Clients(); got != 0 {
		t.Errorf("a new server has %d clients", got)
	}
	s.Monitor()
	c := dial(t, "tcp", s.Addr())
	roundTrip(t, c, "PING")
	if got := s.Clients(); got != 1 {
		t.Errorf("%d clients, want 1", got)
	}
	c.Close()
	testutil.Eventually(t, "the client is gone", func() bool { return s.Clients() == 0 })
}

func TestMonitor(t *testing.T) {
	s := redistest.Start(t, redistest.Spec{})
	c := dial(t, "tcp", s.Addr())
	roundTrip(t, c, "SET before v")
	m := s.Monitor()
	roundTrip(t, c, `SET k "]\[`)
	s.Do("EVAL", "return redis.call('GET', KEYS[1])", 1, "\x00\r\né")
	var seen [][]string
	from := map[string]string{}
	for _, c := range m.Commands() {
		seen = append(seen, c.Args)
		from[c.Args[0]] = c.From
	}
	want := [][]string{
		{"SET", "k", `"]\[`},
		{"EVAL", "return redis.call('GET', KEYS[1])", "1", "\x00\r\né"},
		{"GET", "\x00\r\né"},
	}
	if !reflect.DeepEqual(seen, want) {
		t.Errorf("monitored commands = %q, want %q", seen, want)
	}
	if from["SET"] != c.LocalAddr().String() || from["GET"] != "lua" {
		t.Errorf("command sources = %v, want the client for SET and lua for GET", from)
	}
	if again := m.Commands(); len(again) != 0 {
		t.Errorf("the second call returned %v, want no commands", again)
	}
}
