//go:build unix

package clients

import (
	"bufio"
	"fmt"
	"io"
	"maps"
	"os"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
	goactor "github.com/holdfast-go/holdfast/test/clients/actor"
)

// wrappers has, for each kind of agent, what comes before the command of a program.
var wrappers = map[string]string{"private": "", "shared": "holdfast agent -- "}

// The test program is also the actor of Go, which saves the time to link another.
func TestMain(m *testing.M) {
	if slices.Equal(os.Args[1:], []string{"actor"}) {
		goactor.Run()
		return
	}
	m.Run()
}

// An actor is a program that makes the calls of scenarios. ./actor/actor.go describes the protocol.
type actor struct {
	pid, log string
	in       io.Writer
	replies  sync.Map // a chan string for the ID of each call
}

// starting lets one actor start at a time. Dozens at once would starve those that renew short leases.
var starting sync.Mutex

// startActor starts the actor of a language. If that fails, the log says why, and no call gets a reply.
func (s *site) startActor(language, agent string) *actor {
	starting.Lock()
	defer starting.Unlock()
	var program string
	switch language {
	case "go":
		self, err := os.Executable()
		servertest.Check(s, err)
		program = `"` + self + `" actor`
	case "python":
		program = wrappers[agent] + `python3 "$ROOT/test/clients/testdata/actor.py"`
	case "node":
		program = wrappers[agent] + `node "$ROOT/test/clients/testdata/actor.cjs"`
	}
	a := &actor{log: s.dir + "/" + servertest.Name() + ".log"}
	cmd := s.command("exec " + program + " 2>" + a.log)
	in, err := cmd.StdinPipe()
	servertest.Check(s, err)
	out, err := cmd.StdoutPipe()
	servertest.Check(s, err)
	cmd.Cancel = in.Close
	servertest.Check(s, cmd.Start())
	lines := bufio.NewScanner(out)
	lines.Scan()
	a.in, a.pid = in, strings.TrimPrefix(lines.Text(), "ready ")
	var reading sync.WaitGroup
	s.Cleanup(reading.Wait)
	reading.Go(func() {
		for lines.Scan() {
			id, reply, _ := strings.Cut(lines.Text(), " ")
			a.repliesTo(id) <- reply
		}
		_ = cmd.Wait() // A scenario may have killed it.
	})
	// The first lock starts the client's agent and threads.
	fmt.Fprintf(in, "first lock %s\nfirst end\n", servertest.Name())
	if strings.HasPrefix(a.nextReply("first"), "granted") {
		a.nextReply("first")
	}
	return a
}

func (a *actor) nextReply(id string) string {
	select {
	case reply := <-a.repliesTo(id):
		return reply
	case <-time.After(testutil.Timeout):
		return "no reply"
	}
}

func (a *actor) repliesTo(id string) chan string {
	replies, _ := a.replies.LoadOrStore(id, make(chan string, 4))
	return replies.(chan string)
}

// A cast has an actor for each role. Each starts at its first use, and lasts as long as the site's test.
type cast map[string]func() *actor

// newCast gives the roles a and b to one language. The other roles are named after theirs.
func (s *site) newCast(language, agent string) cast {
	c := cast{}
	for role, language := range map[string]string{"a": language, "b": language, "go": "go", "python": "python", "node": "node"} {
		c[role] = sync.OnceValue(func() *actor { return s.startActor(language, agent) })
	}
	return c
}

// A play is one run of a scenario.
type play struct {
	*site
	cast      cast
	id        string // makes its names and calls differ from those of other plays
	variables map[string]string
}

func (s *site) newPlay(c cast) *play {
	id := servertest.Name()
	return &play{site: s, cast: c, id: id, variables: map[string]string{"k": id + "k", "m": id + "m"}}
}

// variable returns the text for $name in a step.
func (p *play) variable(name string) string {
	if role, ok := strings.CutPrefix(name, "pid_"); ok {
		return p.cast[role]().pid
	}
	if role, ok := strings.CutPrefix(name, "log_"); ok {
		return p.cast[role]().log
	}
	value, ok := p.variables[name]
	if !ok {
		p.Fatalf("$%s is not set; there are only %v", name, slices.Sorted(maps.Keys(p.variables)))
	}
	return value
}

// perform carries out the steps of a scenario, and stops at the first that fails.
func (p *play) perform(steps string) {
	for step := range strings.Lines(strings.TrimSpace(steps)) {
		step = strings.Join(strings.Fields(step), " ")
		action, want, _ := strings.Cut(step, " => ")
		subject, request, _ := strings.Cut(os.Expand(action, p.variable), " ")
		var got string
		var ok bool
		switch subject {
		case "sh":
			got, ok = p.shell(request, want)
		case "set":
			name, script, _ := strings.Cut(request, " ")
			got, ok = p.shell(script, "")
			p.variables[name] = strings.TrimSpace(got)
		case "until":
			testutil.Poll(func() bool {
				if got, ok = p.shell(request, want); !ok {
					time.Sleep(200 * time.Millisecond)
				}
				return ok
			})
		default:
			got, ok = p.call(subject, request, want)
		}
		if !ok {
			state, _ := p.shell("holdfast show "+p.variable("k"), "")
			p.Fatalf("%s\ngot %s\n%s", step, got, state)
		}
	}
}

// shell reports whether a command succeeds, and prints each word of want.
func (p *play) shell(script, want string) (got string, ok bool) {
	out, err := p.command(script).CombinedOutput()
	if err != nil {
		return fmt.Sprintf("%v\n%s", err, out), false
	}
	for word := range strings.FieldsSeq(os.Expand(want, p.variable)) {
		if !strings.Contains(string(out), word) {
			return string(out), false
		}
	}
	return string(out), true
}

// call sends a request, if there is one, and compares the call's next reply, if one is wanted.
func (p *play) call(call, request, want string) (got string, ok bool) {
	a, id := p.cast[strings.TrimRight(call, "0123456789")](), p.id+call
	if request != "" {
		fmt.Fprintln(a.in, id, request)
	}
	if want == "" {
		return "", true
	}
	got = a.nextReply(id)
	if p.matches(got, want) {
		return got, true
	}
	log, _ := os.ReadFile(a.log)
	return fmt.Sprintf("%s\n%s", got, log), false
}

// matches reports whether a reply starts with the words of want. It sets the variables that are new.
func (p *play) matches(reply, want string) bool {
	head, _, _ := strings.Cut(reply, ":")
	got, wanted := strings.Fields(head), strings.Fields(want)
	if len(got) < len(wanted) {
		return false
	}
	for i, word := range wanted {
		if name, ok := strings.CutPrefix(word, "$"); ok && p.variables[name] == "" {
			p.variables[name] = got[i]
		}
		if word != "_" && !slices.Contains(strings.Split(os.Expand(word, p.variable), "|"), got[i]) {
			return false
		}
	}
	return true
}
