package redistest

import (
	"net"
	"os"
	"strings"
	"testing"

	"github.com/holdfast-go/holdfast/internal/testutil"
)

// Demote makes s a replica of a dead master.
func Demote(t *testing.T, s *Server) {
	master := Start(t, Spec{})
	master.Kill()
	host, port, _ := net.SplitHostPort(master.Addr())
	s.Do("REPLICAOF", host, port)
}

// FailToSave makes the latest snapshot of s fail by removing its data directory.
func FailToSave(t *testing.T, s *Server) {
	dir := s.Do("CONFIG", "GET", "dir").([]any)[1].(string)
	if err := os.Remove(dir); err != nil {
		t.Fatal(err)
	}
	s.Do("CONFIG", "SET", "save", "3600 1000000")
	s.Do("BGSAVE")
	testutil.Eventually(t, "the snapshot has failed", func() bool {
		return strings.Contains(s.Do("INFO", "persistence").(string), "rdb_last_bgsave_status:err")
	})
}

// KeepBusy runs an endless script on s.
func KeepBusy(t *testing.T, s *Server) {
	s.Do("CONFIG", "SET", "lua-time-limit", "10")
	go func() { _, _ = s.TryDo("EVAL", "while true do end", "0") }() // returns when the server stops
	testutil.Eventually(t, "the server is busy", func() bool {
		_, err := s.TryDo("GET", "key")
		return err != nil && strings.HasPrefix(err.Error(), "BUSY")
	})
}
