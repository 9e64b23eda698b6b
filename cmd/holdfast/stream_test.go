//go:build linux

package main

import (
	"bytes"
	"crypto/rand"
	"os"
	"strings"
	"testing"

	"golang.org/x/sys/unix"

	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/exit"
	"github.com/holdfast-go/holdfast/internal/testutil"
)

// Binary data passes through standard input and output unchanged.
func TestStreamsPassThrough(t *testing.T) {
	t.Parallel()
	e := newTestEnv(t)
	data := make([]byte, 8<<20)
	if _, err := rand.Read(data); err != nil {
		t.Fatal(err)
	}
	r := e.holdfast("job", "--", "cat")
	r.Stdin = bytes.NewReader(data)
	r.start().wantExit(0)
	if r.out.String() != string(data) {
		t.Errorf("output (%d bytes) differs from input (%d bytes)", len(r.out.String()), len(data))
	}
}

// Messages from holdfast never go to standard output.
func TestStandardErrorIsShared(t *testing.T) {
	t.Parallel()
	e := newTestEnv(t)
	r := e.holdfast("--json", "job", "--", "sh", "-c", "echo out; echo err >&2").start()
	r.wantExit(0)
	if r.out.String() != "out\n" {
		t.Errorf("standard output is %q", r.out.String())
	}
	if !strings.Contains(r.err.String(), "err\n") {
		t.Errorf("standard error is %q", r.err.String())
	}
}

// A broken pipe on standard error kills neither holdfast nor the command.
func TestClosedStandardError(t *testing.T) {
	t.Parallel()
	e := newTestEnv(t)
	r := e.command("bash", "-c", `holdfast run --json job -- sh -c 'hold up stop; exit 4' 2> >(exec true); exit $?`).start()
	e.awaitFile("up")
	e.write("stop", "now")
	r.wantExit(4)
}

// A signal ends acquire while it is blocked on a full pipe, and the lock is released.
func TestAcquireInterruptedWhileWriting(t *testing.T) {
	t.Parallel()
	e := newTestEnv(t)
	pr, pw, err := os.Pipe()
	if err != nil {
		t.Fatal(err)
	}
	defer pr.Close()
	defer pw.Close()
	size, err := unix.FcntlInt(pw.Fd(), unix.F_GETPIPE_SZ, 0)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := pw.Write(make([]byte, size)); err != nil {
		t.Fatal(err)
	}
	r := e.command("holdfast", "acquire", "--ttl", "1h", "job")
	r.Stdout = pw
	r.start()
	if !testutil.Poll(func() bool {
		show := e.command("holdfast", "show", "job").start()
		return show.awaitExit() == 0 && strings.Contains(show.out.String(), "detached")
	}) {
		t.Fatal("the lock was not detached")
	}
	r.signal(unix.SIGTERM)
	r.wantExit(exit.SignalBase + int(unix.SIGTERM))
	e.command("holdfast", "show", "job").start().wantExit(exit.NotHeld)
}
