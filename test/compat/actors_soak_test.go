//go:build soak && (linux || darwin || freebsd)

package compat

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/holdfast-go/holdfast/internal/testutil"
)

// actors are the programs of test/clients that make one call for each line of their input.
var actors = map[string]string{
	"python": "python3 -B ../clients/testdata/actor.py",
	"node":   "node ../clients/testdata/actor.cjs",
}

// startActor starts a program with the current clients, with the latest release's command on its PATH.
func startActor(t *testing.T, url, command string) *process {
	t.Helper()
	testutil.NeedCommand(t, "python3")
	testutil.NeedCommand(t, "node")
	env := []string{"PATH=" + filepath.Dir(latest.command(t)) + ":" + os.Getenv("PATH"), "PYTHONPATH=" + moduleRoot + "/clients/python/src"}
	return cli{"env", url}.start(t, "", append(env, strings.Fields(command)...)...)
}

// ask sends a line to an actor, and waits for new output that matches want.
func (p *process) ask(t *testing.T, request, want string) {
	t.Helper()
	before := len(readFile(t, p.output))
	fmt.Fprintln(p.stdin, request)
	pattern := regexp.MustCompile("(?m)" + want)
	if !testutil.Poll(func() bool { return pattern.MatchString(readFile(t, p.output)[before:]) }) {
		t.Fatalf("%s: want %s in:\n%s", request, want, readFile(t, p.output)[before:])
	}
}

// The clients' own tests, which the other checks run, need a shared agent.
func TestReleasedPrivateAgentsServeTheClients(t *testing.T) {
	t.Parallel()
	for language, actor := range actors {
		for _, kind := range []storeKind{sqliteKind, hashKind} {
			t.Run(language+"/"+kind.name, func(t *testing.T) {
				t.Parallel()
				url := kind.url(t)
				p := startActor(t, url, actor)
				p.ask(t, "1 lock k,m ttl=6", `^1 granted`)
				p.ask(t, "2 read m wait=7", `^2 +held`)
				p.ask(t, "1 end", `^1 ok`)
				p.ask(t, "3 tick job schedule=@yearly attempts=2", `^3 granted \d+ 1`)
				p.ask(t, "3 fail", `^3 +WorkError`)
				p.ask(t, "4 tick job schedule=@yearly attempts=2", `^4 granted \d+ 2`)
				p.ask(t, "4 end", `^4 ok`)
				p.ask(t, "5 tick job schedule=@yearly attempts=2", `^5 +not_due`)
				handle := readFile(t, cli{current.command(t), url}.run(t, 0, "acquire --quiet --ttl 10m handed").output)
				p.ask(t, "6 adopt "+strings.TrimSpace(handle), `^6 granted`)
				p.ask(t, "6 detach", `^6 .*hf1_`)
				p.ask(t, "7 once period every=3600", `^7 granted`)
				p.ask(t, "7 end", `^7 ok`)
				p.ask(t, "8 once period every=3600", `^8 +not_due`)
				p.release(t)
			})
		}
	}
}
