//go:build soak

package main

import (
	"strings"
	"testing"

	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/exit"
)

func TestJobsPausesOnlyTheConfirmedJobs(t *testing.T) {
	t.Parallel()
	e := newTestEnv(t)
	runJob := func(name string) { e.holdfast("--every", "1h", name, "--", "true").start().wantExit(0) }
	answer := func(keys string, code int, prompt string, meanwhile func()) {
		t.Helper()
		r := e.command("holdfast", "jobs", "--pause", "shop/*")
		r.startOnTerminal()
		for _, text := range []string{"\nshop/a ", "\nshop/b ", prompt, "? [y/N] "} {
			e.awaitOutput(r, text)
		}
		meanwhile()
		r.sendKeys(keys)
		r.wantExit(code)
	}
	runJob("shop/a")
	runJob("shop/b")
	answer("n\n", exit.Held, "pause 2 jobs", func() {})
	answer("y\n", 0, "pause 2 jobs", func() { runJob("shop/late") })

	r := e.command("holdfast", "jobs", "--state", "paused").start()
	r.wantExit(0)
	if list := r.out.String(); strings.Count(list, "shop/") != 2 || strings.Contains(list, "late") {
		t.Errorf("want shop/a and shop/b to be paused, got\n%s", list)
	}
}
