//go:build linux || darwin || freebsd

package compat

import (
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast/internal/testutil"
)

// An agent is a running "holdfast agent".
type agent struct {
	t          *testing.T
	url, token string
}

func (c cli) agent(t *testing.T) agent {
	return awaitAgent(t, c.start(t, "agent -- sh -c", `printf '{"url":"%s","token":"%s"}\n' "$HOLDFAST_AGENT" "$HOLDFAST_AGENT_TOKEN"; exec cat`))
}

func awaitAgent(t *testing.T, p *process) agent {
	testutil.Eventually(t, "the agent has an address", func() bool { return len(p.objects(t)) > 0 })
	line := p.withField(t, "url")
	return agent{t, line["url"].(string), line["token"].(string)}
}

// send sends a request such as "PUT /path BODY" and checks the reply, which it returns if fields is not empty.
func (a agent) send(request string, status int, fields string) (o object) {
	t := a.t
	t.Helper()
	parts := append(strings.SplitN(request, " ", 3), "")
	got, body := http.StatusAccepted, []byte(nil)
	for got == http.StatusAccepted {
		r, err := http.NewRequestWithContext(t.Context(), parts[0], a.url+parts[1], strings.NewReader(parts[2]))
		must(t, err)
		r.Header.Set("Authorization", "Bearer "+a.token)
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
		must(t, json.Unmarshal(body, &o))
		checkFields(t, o, fields)
	}
	return o
}

func testAgentAPI(t *testing.T, c cli) {
	const lease, grant = " /v1/leases/0123456789abcdef-", "token:string valid:float64"
	send := c.agent(t).send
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

func testAgentBatches(t *testing.T, c cli) {
	const id, caller = "0123456789abcdef-", `"caller":"0123456789abcdef"`
	a := c.agent(t)
	a.send(`POST /v1/hello {}`, 200, "version:string warnings:list")
	batch := func(operation string) object {
		t.Helper()
		reply := a.send(`POST /v1/batch {`+caller+`,"program":"app","pid":1,"linger":true,"requests":[{`+operation+`}]}`, 200, "replies:list")
		return first(t, reply["replies"])
	}
	finish := func(operation string) (reply object) {
		t.Helper()
		testutil.Eventually(t, "the request is finished", func() bool { reply = batch(operation); return reply["status"] != 202.0 })
		return reply
	}
	granted := finish(`"op":"acquire","id":"` + id + `a","body":{"name":"job","ttl":3600,"max_hold":600}`)
	checkFields(t, granted, "status=200")
	checkFields(t, granted["body"], "token:string valid:float64 final=true")
	checkFields(t, finish(`"op":"renew","id":"`+id+`a"`), "status=200")
	holders := a.send("GET /v1/holders?name=job", 200, "holders:list")["holders"]
	checkFields(t, first(t, holders), "kind=mutex host:string pid:float64 program:string label:string")

	other := c.hold(t, "other")
	checkFields(t, batch(`"op":"acquire","id":"`+id+`b","body":{"name":"other"},"within":["`+id+`a"]`), "status=202")
	must(t, other.stdin.Close())
	cursor := ""
	testutil.Eventually(t, "a poll reports the request", func() bool {
		reply := a.send(`POST /v1/poll {`+caller+`,"cursor":"`+cursor+`"}`, 200, "cursor:string ready:list all:bool")
		cursor = reply["cursor"].(string)
		return reply["all"] == true || slices.Contains(reply["ready"].([]any), any(id+"b"))
	})
	checkFields(t, finish(`"op":"release","id":"`+id+`a","body":{"outcome":"succeeded"}`), "status=204")
	console(a.url).checkDaemon(t, `holdfast_locks_held{group=""}`)
}

func testPrivateAgent(t *testing.T, c cli) {
	start := func(url string) *process {
		p := cli{bin: c.bin}.start(t, "agent --private")
		must(t, json.NewEncoder(p.stdin).Encode(object{"store": url, "program": "app", "pid": os.Getpid()}))
		return p
	}
	refused := start("unknown:")
	refused.wait(t, 64)
	checkFields(t, refused.withField(t, "code"), "code=invalid error:string")

	a := awaitAgent(t, start(c.url))
	a.send(`PUT /v1/leases/0123456789abcdef {"name":"job","ttl":3600}`, 200, "token:string")
	checkFields(t, c.show(t, "job")["holder"], fmt.Sprint("program=app pid=", float64(os.Getpid())))
}

// The agent holds what a worker would: a permit of the group, and two of its three shards.
func testGroupJSON(t *testing.T, c cli) {
	a := c.agent(t)
	for i, spec := range []string{`"group","kind":"permit","limit":3`, `"group/0"`, `"group/2"`} {
		a.send(fmt.Sprintf(`PUT /v1/leases/0123456789abcdef-%d {"ttl":3600,"name":%s}`, i, spec), 200, "")
	}
	web := c.serve(t, "")
	web.awaitRead(t)
	web.checkMetrics(t, `shards{name="group"} shards_unserved{name="group"}`)
	for _, o := range []object{c.show(t, "group"), web.getJSON(t, "/api/v1/lock?name=group", 200)} {
		group, _ := o["group"].(object)
		checkFields(t, group, "shards=3 served=2 unserved=[1]")
		checkFields(t, first(t, group["workers"]), "owner:string shards:list")
	}
}

// The fixtures have more lines of the stream.
func testAgentFeatures(t *testing.T, c cli) {
	const id = "0123456789abcdef-"
	const lease = " /v1/leases/" + id
	p := cli{bin: c.bin}.start(t, "agent --private")
	must(t, json.NewEncoder(p.stdin).Encode(object{"store": c.url, "program": "app", "pid": os.Getpid()}))
	a := awaitAgent(t, p)
	features, _ := a.send("POST /v1/hello {}", 200, "features:list")["features"].([]any)
	for _, name := range []any{"every", "handles", "label", "release_at_exit", "stall", "stream"} {
		if !slices.Contains(features, name) {
			t.Errorf("features = %q, want %q among them", features, name)
		}
	}

	token := a.send("PUT"+lease+`a {"name":"job","ttl":3600,"release_at_exit":true}`, 200, "detachable=true id="+id+"a")["token"]
	handle := a.send("POST"+lease+"a/detach", 200, "handle:string")["handle"]
	a.send("POST"+lease+"a/renew", 410, "code=detached")
	adoption := fmt.Sprintf(`{"handle":%q,"ttl":3600,"max_hold":7200,"release_at_exit":true}`, handle)
	a.send("PUT"+lease+"b/adopt "+adoption, 200, fmt.Sprint("name=job valid:float64 token=", token))
	batch := a.send(`POST /v1/batch {"caller":"0123456789abcdef","requests":[{"op":"renew","id":"`+id+`b"}]}`, 200, "replies:list")
	checkFields(t, first(t, batch["replies"]), "id="+id+"b")

	const period = ` {"name":"period","kind":"once","every":86400,"ttl":3600}`
	a.send("PUT"+lease+"c"+period, 200, "token:string")
	a.send("DELETE"+lease+`c {"outcome":"failed"}`, 204, "")
	a.send("PUT"+lease+"d"+period, 409, "code=not_due")

	// Two lines are open at once, and their replies come in any order.
	s := a.stream()
	s.write(streamLine(1, "acquire", "e", `,"body":{"name":"job"}`))
	s.write(streamLine(2, "renew", "a", ""))
	replies := []object{s.read(), s.read()}
	checkFields(t, find(replies, "id", id+"e"), "n=1 status=202")
	checkFields(t, find(replies, "id", id+"a"), "n=2 status=410")
}

func testAgentLabels(t *testing.T, c cli) {
	const lease = " /v1/leases/0123456789abcdef-"
	p := cli{bin: c.bin}.start(t, "agent --private")
	must(t, json.NewEncoder(p.stdin).Encode(object{"store": c.url, "program": "app", "pid": os.Getpid(), "label": "billing"}))
	a := awaitAgent(t, p)
	a.send("PUT"+lease+`a {"name":"job","ttl":3600}`, 200, "")
	checkFields(t, c.show(t, "job")["holder"], "label=billing")

	a.send("PUT"+lease+`b {"name":"leader","kind":"election","ttl":3600,"label":"export"}`, 200, "")
	a.send("POST"+lease+"b/stall", 204, "")
	a.send("POST"+lease+"b/renew", 410, "code=no_progress")
}

// The adapters for Celery and NestJS name their ticks themselves.
func testAgentTicks(t *testing.T, c cli) {
	const lease = " /v1/leases/0123456789abcdef-"
	tick := time.Now().UTC().Truncate(time.Minute)
	body := fmt.Sprintf(` {"name":"job","kind":"once","ttl":3600,"schedule":"hourly","tick":%q,"next":%q,"local_zone":false,"job":"report"}`,
		tick.Format(time.RFC3339), tick.Add(time.Hour).Format(time.RFC3339))
	a := c.agent(t)
	a.send("PUT"+lease+"a"+body, 200, "tick="+tick.Format(time.RFC3339))
	a.send("DELETE"+lease+`a {"outcome":"succeeded"}`, 204, "")
	a.send("PUT"+lease+"b"+body, 409, "code=not_due")
}
