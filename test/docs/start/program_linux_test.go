package main

import (
	"io"
	"log"
	"os"
	"strings"
	"testing"

	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
)

// The program's address is fixed, so it runs in a network namespace, where that address is
// the test's own.
func TestProgram(t *testing.T) {
	if !redistest.Isolated(t) {
		return
	}
	redistest.SetUpLoopback(t)
	server := redistest.Start(t, redistest.Spec{})
	servertest.NewLinkAt(t, "127.0.0.1:6379", server.Addr())
	var logged strings.Builder
	log.SetOutput(io.MultiWriter(&logged, os.Stderr)) // log.Fatal would leave no trace otherwise
	log.SetFlags(0)

	main()
	main()

	if got, want := logged.String(), "selling item 1\nselling item 2\n"; got != want {
		t.Errorf("two runs logged %q, want %q", got, want)
	}
	if n := server.Do("EXISTS", "{sold:42}:hf:fence"); n != int64(1) {
		t.Error("the program has not fenced its key")
	}
	if n := server.Do("EXISTS", "lock:item:42"); n != int64(0) {
		t.Errorf("EXISTS returned %v, want 0 for a released lock", n)
	}
}
