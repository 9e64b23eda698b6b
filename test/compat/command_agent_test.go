//go:build linux || darwin || freebsd

package compat

import (
	"encoding/json"
	"io"
	"net/http"
	"strings"
	"testing"

	"github.com/holdfast-go/holdfast/test/testutil"
)

// agent starts an agent. The result sends it a request such as "PUT /path BODY", and checks the reply.
func (c cli) agent(t *testing.T) func(request string, status int, fields string) {
	p := c.start(t, "agent -- sh -c", `printf '{"url":"%s","token":"%s"}\n' "$HOLDFAST_AGENT" "$HOLDFAST_AGENT_TOKEN"; exec cat`)
	testutil.Eventually(t, "the agent starts its command", func() bool { return len(p.objects(t)) > 0 })
	env := p.withField(t, "url")
	return func(request string, status int, fields string) {
		t.Helper()
		parts := append(strings.SplitN(request, " ", 3), "")
		got, body := http.StatusAccepted, []byte(nil)
		for got == http.StatusAccepted {
			r, err := http.NewRequestWithContext(t.Context(), parts[0], env["url"].(string)+parts[1], strings.NewReader(parts[2]))
			must(t, err)
			r.Header.Set("Authorization", "Bearer "+env["token"].(string))
			reply, err := (&http.Transport{DisableKeepAlives: true}).RoundTrip(r)
			must(t, err)
			body, err = io.ReadAll(reply.Body)
			reply.Body.Close()
			must(t, err)
			got = reply.StatusCode
		}
		if got != status {
			t.Fatalf("%s: status %d, want %d\n%s", request, got, status, body)
		}
		if fields != "" {
			var o object
			must(t, json.Unmarshal(body, &o))
			checkFields(t, o, fields)
		}
	}
}

func testAgentAPI(t *testing.T, c cli) {
	const lease, grant = " /v1/leases/0123456789abcdef-", "token:string valid:float64"
	send := c.agent(t)
	for kind, more := range map[string]string{
		"mutex": `,"fair":true,"max_hold":3600`, "read": "", "write": "", "permit": `,"limit":3,"permits":2`, "election": `,"value":"a"`,
	} {
		send("PUT"+lease+kind+` {"ttl":3600,"name":"`+kind+`","kind":"`+kind+`"`+more+"}", 200, grant)
	}
	send("GET /v1/leader?name=election&token=0", 200, "token:string value=a")
	send("PUT"+lease+`held {"name":"mutex","wait":0}`, 409, "code=held error:string")
	send("PUT"+lease+`kind {"name":"permit","kind":"permit","limit":9,"wait":0}`, 409, "code=kind")
	send("PUT"+lease+"invalid {}", 400, "code=invalid")
	send("GET /v1/other", 404, "code=not_found")
	send("POST"+lease+"mutex/renew", 200, grant)
	send("DELETE"+lease+"mutex", 204, "")
	send("POST"+lease+"mutex/renew", 410, "code=released")
	send("POST"+lease+"unknown/renew", 410, "code=unknown")

	tick := ` {"ttl":3600,"name":"job","kind":"once","attempts":3,"schedule":"` + yearly(3) + `"}`
	for outcome := range strings.FieldsSeq("not_started failed interrupted succeeded") {
		send("PUT"+lease+outcome+tick, 200, grant+" tick:time attempt:float64")
		send("DELETE"+lease+outcome+` {"details":"text","outcome":"`+outcome+`"}`, 204, "")
	}
	send("PUT"+lease+"again"+tick, 409, "code=not_due")
}
