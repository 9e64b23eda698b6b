package main

import (
	"encoding/json"
	"fmt"
	"os"
	"strings"
	"syscall"
	"testing"

	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
)

func TestPrivateAgentOutlastsTheSignalsOfAServiceManager(t *testing.T) {
	t.Parallel()
	const lease = "/v1/leases/0123456789abcdef"
	e := newTestEnv(t)
	r := e.command("holdfast", "agent", "--private")
	r.SysProcAttr = &syscall.SysProcAttr{Setsid: true} // as the clients start it
	input, err := r.StdinPipe()
	servertest.Check(t, err)
	r.start()
	fmt.Fprintf(input, `{"store": "memory:", "pid": %d}`+"\n", os.Getpid())
	var agent struct{ URL, Token string }
	testutil.Eventually(t, "the agent is ready", func() bool { return json.Unmarshal([]byte(r.out.String()), &agent) == nil })
	askAgent(t, agent.URL, agent.Token, "PUT "+lease+` {"name": "job"}`)
	for _, sig := range []syscall.Signal{
		syscall.SIGTERM, syscall.SIGINT, syscall.SIGHUP, syscall.SIGQUIT, syscall.SIGABRT, syscall.SIGUSR1, syscall.SIGUSR2,
		syscall.SIGALRM, syscall.SIGPWR, syscall.SIGWINCH, syscall.SIGTSTP, syscall.SIGTTIN, syscall.SIGTTOU, 37, // SIGRTMIN+3
	} {
		r.signal(sig)
		if got := askAgent(t, agent.URL, agent.Token, "POST "+lease+"/renew"); !strings.HasPrefix(got, "200") {
			t.Fatalf("after %v, a renewal got %s", sig, got)
		}
	}
	if got := askAgent(t, agent.URL, agent.Token, "DELETE "+lease); !strings.HasPrefix(got, "204") {
		t.Errorf("the release got %s", got)
	}
	servertest.Check(t, input.Close())
	r.wantExit(0)
}

func TestAgentsProgramOutlastsASignalToAllProcesses(t *testing.T) {
	t.Parallel()
	for _, sig := range []syscall.Signal{syscall.SIGQUIT, syscall.SIGABRT} {
		e := newTestEnv(t)
		r := e.agent(`trap 'echo >got' QUIT ABRT; echo $$ >up; until [ -e stop ]; do sleep 0.05; done; exit 3`).start()
		watchdog := parent(e.awaitPID("up"))
		e.kill(watchdog, sig)
		r.signal(sig)
		e.awaitText("got", "\n")
		e.write("stop", "")
		r.wantExit(3)
	}
}
