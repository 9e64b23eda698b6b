//go:build linux

package main

import (
	"bytes"
	"crypto/rand"
	"strings"
	"testing"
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
