//go:build linux

package main

import (
	"io"
	"net/http"
	"regexp"
	"strings"
	"syscall"
	"testing"

	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
	"github.com/holdfast-go/holdfast/test/harness/stores"
)

const agentToken = "dummy-token-for-tests"

// askAgent sends a request such as "PUT /path BODY", and returns the status line and the body.
func askAgent(t *testing.T, url, token, request string) string {
	t.Helper()
	parts := append(strings.SplitN(request, " ", 3), "")
	r, err := http.NewRequestWithContext(t.Context(), parts[0], url+parts[1], strings.NewReader(parts[2]))
	servertest.Check(t, err)
	r.Header.Set("Authorization", "Bearer "+token)
	reply, err := http.DefaultClient.Do(r)
	servertest.Check(t, err)
	defer reply.Body.Close()
	body, err := io.ReadAll(reply.Body)
	servertest.Check(t, err)
	if reply.StatusCode == http.StatusAccepted {
		return askAgent(t, url, token, request)
	}
	return reply.Status + "\n" + string(body)
}

func TestSidecarOutlastsAnOutageAtItsStart(t *testing.T) {
	t.Parallel()
	e := newTestEnv(t)
	store, links := stores.Named("redis").Start(t).Link(t)
	links[0].Refuse()
	r := e.command("env", "HOLDFAST_AGENT_TOKEN="+agentToken, "holdfast", "agent", "--store", store, "--listen", "127.0.0.1:0").start()
	r.awaitStderr("listening on")
	url := regexp.MustCompile(`http://\S+`).FindString(r.err.String())
	want := func(token, request, text string) {
		t.Helper()
		if got := askAgent(t, url, token, request); !strings.Contains(got, text) {
			t.Errorf("%s: got %s\nwant %s", request, got, text)
		}
	}
	want("", "GET /healthz", "200 OK")
	want("", "GET /readyz", "503 ")
	want(agentToken, `PUT /v1/leases/0123456789abcdef {"name": "k"}`, `"unavailable"`)
	links[0].Accept()
	testutil.Eventually(t, "the agent is ready", func() bool { return strings.HasPrefix(askAgent(t, url, "", "GET /readyz"), "200") })
	want(agentToken, `PUT /v1/leases/fedcba9876543210 {"name": "k", "ttl": 3600}`, "200 OK")
	want("", "GET /metrics", `holdfast_locks_held{group=""} 1`)
	want("", "GET /metrics", `holdfast_calls_waiting{group=""} 0`)
	want("", "DELETE /v1/leases/fedcba9876543210", "401 ")
	want(agentToken, "DELETE /v1/leases/fedcba9876543210", "204 ")
	r.signal(syscall.SIGTERM)
	r.wantExit(0)
}
