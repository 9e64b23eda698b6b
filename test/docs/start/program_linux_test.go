package main

import (
	"io"
	"log"
	"os"
	"regexp"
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

	if !regexp.MustCompile(`^fencing token: [1-9]\d*\n$`).MatchString(logged.String()) {
		t.Errorf("the program logged %q, want only a fencing token", &logged)
	}
	if n := server.Do("EXISTS", "lock:invoice:42"); n != int64(0) {
		t.Errorf("EXISTS returned %v, want 0 for a released lock", n)
	}
}
