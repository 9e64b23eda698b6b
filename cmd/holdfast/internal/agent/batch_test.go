package agent

import (
	"encoding/json"
	"fmt"
	"net/http/httptest"
	"runtime"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"
)

// post sends a request that must succeed.
func (r *rig) post(path string, body, reply any) {
	r.Helper()
	text, _ := json.Marshal(body)
	request, w := httptest.NewRequest("POST", path, strings.NewReader(string(text))), httptest.NewRecorder()
	request.Header.Set("Authorization", "Bearer "+secret)
	if r.handler.ServeHTTP(w, request); w.Code != 200 || json.Unmarshal(w.Body.Bytes(), reply) != nil {
		r.Fatalf("%s: got %d %s", path, w.Code, w.Body)
	}
}

func idOf(id int) string { return fmt.Sprintf("%016d", id) }

func acquire(id int, body string, within ...int) operation {
	o := operation{Op: "acquire", ID: idOf(id), Body: []byte(body)}
	for _, outer := range within {
		o.Within = append(o.Within, idOf(outer))
	}
	return o
}

func release(id int) operation { return operation{Op: "release", ID: idOf(id)} }

// A caller uses the routes for many leases.
type caller struct {
	*rig
	pid    int
	cursor string
}

func (r *rig) caller(pid int) *caller {
	c := &caller{rig: r, pid: pid}
	if !c.poll().All {
		r.Error("the first poll does not ask for all requests")
	}
	return c
}

// send lingers, and checks the replies. Their statuses and codes are separated by commas in want.
func (c *caller) send(want string, requests ...operation) (replies []response) {
	c.Helper()
	var got struct {
		Replies []struct {
			ID     string
			Status int
			Body   response
		}
	}
	c.post("/v1/batch", batch{Caller: idOf(c.pid), Program: "app.py", PID: c.pid, Linger: true, Requests: requests}, &got)
	wants := strings.Split(want, ", ")
	for i, reply := range got.Replies {
		if reply.ID != requests[i].ID {
			c.Errorf("the reply to %q names %q", requests[i].ID, reply.ID)
		}
		reply.Body.status = reply.Status
		replies = append(replies, c.want(wants[min(i, len(wants)-1)], reply.Body))
	}
	if len(replies) != len(requests) {
		c.Fatalf("got %d replies to %d requests", len(replies), len(requests))
	}
	return replies
}

func (c *caller) poll() (reply pollReply) {
	c.post("/v1/poll", pollRequest{idOf(c.pid), c.cursor}, &reply)
	c.cursor = reply.Cursor
	return reply
}

func (c *caller) awaitReady(want ...int) {
	c.Helper()
	var got, ids []string
	for _, id := range want {
		ids = append(ids, idOf(id))
	}
	for start := time.Now(); len(got) < len(ids) && time.Since(start) < 5*time.Minute; got = slices.Compact(got) {
		got = append(got, c.poll().Ready...)
		slices.Sort(got)
	}
	if !slices.Equal(got, ids) {
		c.Errorf("%v are ready, want %v", got, ids)
	}
}

// pollTogether polls for long enough to find a deadlock, and returns the IDs that each caller was told.
func pollTogether(callers ...*caller) [][]string {
	ready := make([][]string, len(callers))
	var polls sync.WaitGroup
	for i, c := range callers {
		polls.Go(func() {
			for start := time.Now(); time.Since(start) < 20*time.Second; {
				ready[i] = append(ready[i], c.poll().Ready...)
			}
			slices.Sort(ready[i])
		})
	}
	polls.Wait()
	return ready
}

func TestBatchAnswersEachRequestByItself(t *testing.T) {
	inBubble(t, func(r *rig) {
		c := r.caller(1)
		c.send("200", acquire(1, mutex))
		start := time.Now()
		c.send("202, 200, 400 invalid, 400 invalid, 410 unknown, 410 unknown",
			acquire(2, mutex), operation{Op: "renew", ID: idOf(1)}, acquire(3, `{"name": 1}`), operation{Op: "steal"}, release(4), acquire(4, mutex))
		if time.Since(start) > 0 {
			t.Errorf("a wait has delayed the other replies by %v", time.Since(start))
		}
		c.send("204", release(1))
		c.awaitReady(2)
		c.send("200", acquire(2, mutex))
	})
}

func TestPollsKeepWaitsInOrder(t *testing.T) {
	inBubble(t, func(r *rig) {
		const fair = `{"name": "k", "fair": true}`
		r.hold(65 * time.Second)
		callers := []*caller{r.caller(1), r.caller(2)}
		done := make(chan bool)
		for id := range 6 {
			callers[id%2].send("202", acquire(id, fair))
		}
		for i, c := range callers {
			go func() {
				for id := i; id < 6; id += 2 {
					c.awaitReady(id)
					c.send("200", acquire(id, fair))
					c.send("204", release(id))
				}
				done <- true
			}()
		}
		_, _ = <-done, <-done
	})
}

func TestPollReportsRefusalsAndSlowReleases(t *testing.T) {
	inBubble(t, func(r *rig) {
		const brief = `{"name": "k", "wait": 5}`
		c := r.caller(1)
		c.send("200", acquire(1, mutex))
		c.send("202", acquire(2, brief))
		c.awaitReady(2)
		c.send("409 held", acquire(2, brief))
		r.client.Partition()
		c.send("202", release(1))
		c.awaitReady(1)
		c.send("204", release(1))
	})
}

func TestCallerLearnsThatAPollsReplyWasLost(t *testing.T) {
	inBubble(t, func(r *rig) {
		c := r.caller(1)
		r.hold(time.Second)
		c.send("202", acquire(1, mutex))
		copied := *c
		copied.awaitReady(1)
		if first, second := c.poll(), c.poll(); !first.All || second.All {
			t.Errorf("got %+v and then %+v, want all requests once", first, second)
		}
		time.Sleep(time.Minute)
		r.agent.mu.Lock()
		forgotten := len(r.agent.pollers) == 0
		r.agent.mu.Unlock()
		if !forgotten || !c.poll().All {
			t.Errorf("the silent caller is forgotten: %v; want that, and to be told", forgotten)
		}
	})
}

func TestPausedCallersDelayALockForAtMostSixSeconds(t *testing.T) {
	for _, batched := range []bool{false, true} {
		for _, freeAfter := range []time.Duration{2 * time.Second, 5900 * time.Millisecond} {
			inBubble(t, func(r *rig) {
				r.hold(freeAfter)
				for id := range 10 { // Each caller is paused during a request.
					if c := r.caller(id); batched {
						c.send("202", acquire(id, mutex))
						go c.poll()
					} else {
						go r.put(id, mutex)
						time.Sleep(freshLimit)
					}
				}
				paused := time.Now()
				for r.put(10, mutex).status != 200 {
				}
				if waited := time.Since(paused); waited > 6*time.Second {
					t.Errorf("batched: %v: the live caller has waited for %v", batched, waited)
				}
			})
		}
	}
}

func TestPollsDoNotKeepAGrantThatNobodyCollects(t *testing.T) {
	inBubble(t, func(r *rig) {
		c := r.caller(1)
		r.hold(10 * time.Second)
		c.send("202", acquire(1, mutex))
		c.awaitReady(1)
		c.poll()
		c.poll()
		c.send("410 abandoned", acquire(1, mutex))
	})
}

func TestDeadlockOfTwoCallersIsFound(t *testing.T) {
	inBubble(t, func(r *rig) {
		a, b := r.caller(1), r.caller(2)
		a.send("200", acquire(1, `{"name": "a"}`))
		b.send("200", acquire(2, `{"name": "b"}`))
		a.send("202", acquire(3, `{"name": "b"}`, 1))
		b.send("202", acquire(4, `{"name": "a"}`, 2))
		pollTogether(a, b)
		if found, err := r.lab.Client(nil).Deadlocks(r.Context()); len(found) != 1 || found[0].Members[0].PID+found[0].Members[1].PID != 3 {
			t.Errorf("got %v, %v; want one deadlock of the processes 1 and 2", found, err)
		}
	})
}

func TestHoldersThatWaitForEachOthersPermitsAreADeadlock(t *testing.T) {
	// With a limit of 3, a third caller has the last permit, and its release would end the waits.
	for limit, want := range map[int]int{2: 1, 3: 0} {
		inBubble(t, func(r *rig) {
			permit := fmt.Sprintf(`{"name": "k", "kind": "permit", "limit": %d}`, limit)
			a, b := r.caller(1), r.caller(2)
			a.send("200", acquire(1, permit))
			b.send("200", acquire(2, permit))
			if limit == 3 {
				r.want("200", r.put(5, permit))
			}
			a.send("202", acquire(3, permit, 1))
			b.send("202", acquire(4, permit, 2))
			pollTogether(a, b)
			found, err := r.lab.Client(nil).Deadlocks(r.Context())
			if err != nil || len(found) != want {
				t.Fatalf("limit %d: got %v, %v; want %d deadlocks", limit, found, err, want)
			}
			for _, d := range found {
				if len(d.Members) != 2 || d.Members[0].PID+d.Members[1].PID != 3 {
					t.Errorf("got %v, want a deadlock of the processes 1 and 2", d)
				}
			}
		})
	}
}

func TestLastGrantBeforeMaxHoldIsFinal(t *testing.T) {
	for _, body := range []string{`{"name": "k", "max_hold": 40}`, `{"name": "k", "max_hold": 40, "kind": "once", "schedule": "@yearly"}`} {
		inBubble(t, func(r *rig) {
			first := r.want("200", r.put(1, body))
			time.Sleep(21 * time.Second)
			if last := r.want("200", r.renew(1)); first.Final || !last.Final {
				t.Errorf("%s: got %+v and then %+v", body, first, last)
			}
		})
	}
	inBubble(t, func(r *rig) {
		if got := r.put(1, `{"name": "k", "max_hold": 2, "kind": "once", "schedule": "@yearly"}`); !got.Final || got.Valid > 2 {
			t.Errorf("got %+v for a tick with a max_hold of 2 s", got)
		}
	})
}

func TestGrantOfATickOnASlowStoreIsFinalBeforeMaxHold(t *testing.T) {
	inBubble(t, func(r *rig) {
		const tick = `{"name": "k", "max_hold": 10, "kind": "once", "schedule": "@yearly"}`
		r.client.Delay(200 * time.Millisecond)
		r.want("202", r.put(1, tick))
		time.Sleep(2 * time.Second)
		if got := r.want("200", r.put(1, tick)); !got.Final {
			t.Errorf("got %+v, want a final grant", got)
		}
	})
}

func TestCallersGetTheWarningsOfRun(t *testing.T) {
	inBubble(t, func(r *rig) {
		const late = `{"name": "late", "kind": "once", "schedule": "CRON_TZ=UTC 0 17 * * *"}`
		for id, c := range []struct{ body, status, warning string }{
			{mutex, "200", ""},
			{`{"name": "k "}`, "200", "invisible character"},
			{`{"name": "password=hunter2"}`, "200", "contain a password"},
			{`{"name": "e", "kind": "election"}`, "200", ""},
			{`{"name": "s", "kind": "once", "schedule": "*/90 * * * *"}`, "200", "once every hour"},
			{late, "200", "7h after tick"},
			{late, "409 not_due", "7h after tick"},
		} {
			got := strings.Join(r.want(c.status, r.put(id, c.body)).Warnings, "\n")
			if !strings.Contains(got, c.warning) || c.warning == "" && got != "" || strings.Contains(got, "hunter2") || strings.Contains(got, "--") {
				t.Errorf("%s: got the warnings %q, want %q", c.body, got, c.warning)
			}
			r.delete(id, `{"outcome": "succeeded"}`)
		}
	})
}

func TestLossesAreLoggedWithTheirCaller(t *testing.T) {
	for want, fault := range map[string]func(*rig){
		"revoked":          func(r *rig) { r.lab.Revoke("k") },
		"stopped renewing": func(*rig) {},
	} {
		inBubble(t, func(r *rig) {
			r.caller(42).send("200", acquire(1, mutex))
			fault(r)
			time.Sleep(time.Minute)
			if len(r.warnings) != 1 {
				t.Fatalf("got %d warnings, want one with %q", len(r.warnings), want)
			}
			if got := <-r.warnings; !strings.Contains(got, want) || !strings.Contains(got, `"app.py" (pid 42) on "k"`) {
				t.Errorf("got %q, want %q", got, want)
			}
		})
	}
}

func TestBatchOfTooManyRequestsIsRefusedWithLittleMemory(t *testing.T) {
	items := strings.Repeat("{},", maxBatchBytes/3-20) + "{}"
	for _, body := range []string{`{"requests": [` + items + `]}`, `{"requests": [` + items + `], "requests": []} x`} {
		inBubble(t, func(r *rig) {
			var before, after runtime.MemStats
			runtime.ReadMemStats(&before)
			got := r.want("400 invalid", r.sendAs(secret, "POST", "/v1/batch", body))
			runtime.ReadMemStats(&after)
			if allocated := after.TotalAlloc - before.TotalAlloc; allocated > 15*maxBatchBytes {
				t.Errorf("the agent has allocated %d MiB", allocated>>20)
			}
			if !strings.Contains(got.Message, "send at most 10000") {
				t.Errorf("got %q", got.Message)
			}
		})
	}
}

func TestOutcomeIsAwaitedThroughAnOutage(t *testing.T) {
	for _, c := range []struct {
		outage  time.Duration
		warning string
	}{
		{40 * time.Second, ""},
		{70 * time.Second, `the outcome of "k" was not recorded, so it may run again`},
	} {
		inBubble(t, func(r *rig) {
			caller, success := r.caller(1), operation{Op: "release", ID: idOf(1), Body: []byte(`{"outcome": "succeeded"}`)}
			caller.send("200", acquire(1, yearly))
			caller.send("200", acquire(2, `{"name": "other"}`))
			r.client.Partition()
			time.AfterFunc(c.outage, r.client.Heal)
			caller.send("202", success, release(2))
			time.Sleep(35 * time.Second)
			if live, _ := r.agent.Leases(); live != 1 || r.agent.Outcomes() != 1 {
				t.Errorf("%d calls and %d outcomes are left, want only the tick", live, r.agent.Outcomes())
			}
			time.Sleep(40 * time.Second)
			got := strings.Join(caller.send("204", success)[0].Warnings, "\n")
			if !strings.Contains(got, c.warning) || (got == "") != (c.warning == "") || r.agent.Outcomes() != 0 {
				t.Errorf("after %v: got the warning %q with %d outcomes left, want %q", c.outage, got, r.agent.Outcomes(), c.warning)
			}
			r.want("204", r.delete(1, ""))
		})
	}
}
