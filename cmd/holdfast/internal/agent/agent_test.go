package agent

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/holdfasttest"
	"github.com/holdfast-go/holdfast/internal/admin"
	"github.com/holdfast-go/holdfast/internal/deadlock"
)

const (
	secret = "dummy-token-for-tests"
	mutex  = `{"name": "k"}`
	yearly = `{"name": "k", "kind": "once", "schedule": "@yearly", "attempts": 2}`
)

// A rig is an agent on a memory store, in virtual time.
type rig struct {
	*testing.T
	lab      *holdfasttest.Lab
	client   *holdfasttest.Client
	agent    *Agent
	handler  http.Handler
	warnings chan string
}

func inBubble(t *testing.T, test func(*rig)) {
	synctest.Test(t, func(t *testing.T) {
		lab := holdfasttest.New()
		t.Cleanup(lab.Close)
		test(newRig(t, lab))
	})
}

func newRig(t *testing.T, lab *holdfasttest.Lab) *rig {
	r := &rig{T: t, lab: lab, warnings: make(chan string, 100)}
	r.agent = New(Config{
		Locks: func() (*holdfast.Client, error) { return r.client.Client, nil },
		Warn:  func(text string) { r.warnings <- text },
	})
	r.client = lab.Client(admin.AsAgent(holdfast.Options{Monitors: []holdfast.Monitor{r.agent.Monitor(nil)}}, deadlock.Agent{Calls: r.agent.Calls}))
	r.handler = r.agent.Handler(secret)
	t.Cleanup(func() {
		time.Sleep(2 * time.Minute)
		if live, _ := r.agent.Leases(); live > 0 {
			t.Errorf("%d calls outlast their callers", live)
		}
	})
	return r
}

// A response has the fields of a grant, a problem and a leader.
type response struct {
	grant
	status      int
	Code, Value string
	Handle      holdfast.Handle
	Message     string `json:"error"`
}

func (r response) validity() time.Duration { return seconds(r.Valid).duration() }

func pathOf(id int) string { return fmt.Sprintf("/v1/leases/%016d", id) }

func (r *rig) sendAs(token, method, path, body string) (got response) {
	request, w := httptest.NewRequest(method, path, strings.NewReader(body)), httptest.NewRecorder()
	request.Header.Set("Authorization", "Bearer "+token)
	r.handler.ServeHTTP(w, request)
	if got.status = w.Code; w.Body.Len() > 0 && json.Unmarshal(w.Body.Bytes(), &got) != nil {
		r.Errorf("the reply is not JSON: %s", w.Body)
	}
	return got
}

func (r *rig) put(id int, body string) response { return r.sendAs(secret, "PUT", pathOf(id), body) }
func (r *rig) renew(id int) response            { return r.sendAs(secret, "POST", pathOf(id)+"/renew", "") }

func (r *rig) delete(id int, body string) response {
	return r.sendAs(secret, "DELETE", pathOf(id), body)
}

// want checks a status and a code, such as "409 held".
func (r *rig) want(want string, got response) response {
	r.Helper()
	if strings.TrimSpace(fmt.Sprint(got.status, " ", got.Code)) != want {
		r.Errorf("got %+v, want %s", got, want)
	} else if got.Code != "" {
		checkDocumented(r.T, got.status, got.Code)
	}
	return got
}

// hold takes the lock in another client, and unlocks it after d.
func (r *rig) hold(d time.Duration) {
	l, err := r.lab.Client(nil).Mutex("k", nil).Lock(r.Context())
	if err != nil {
		r.Fatal(err)
	}
	if d == 0 { // see backoff.Sleep
		_ = l.Unlock()
		return
	}
	time.AfterFunc(d, func() { _ = l.Unlock() })
}

func TestRequestsCanBeRepeatedAndReordered(t *testing.T) {
	inBubble(t, func(r *rig) {
		if a, b := r.want("200", r.put(1, mutex)), r.want("200", r.put(1, mutex)); a.Token != b.Token {
			t.Errorf("a repeated PUT got token %d after %d", b.Token, a.Token)
		}
		r.want("400 invalid", r.put(1, `{"name": "other"}`))
		r.want("409 held", r.put(2, `{"name": "k", "wait": 0}`))
		r.want("204", r.delete(1, ""))
		r.want("204", r.delete(1, ""))
		r.want("410 released", r.put(1, mutex))
		r.want("409 held", r.put(2, `{"name": "k", "wait": 0}`))
		r.want("410 unknown", r.renew(3))
		r.want("410 unknown", r.delete(4, ""))
		r.want("410 unknown", r.put(4, mutex))
		r.want("200", r.put(3, mutex))
	})
}

func TestLockOutlastsThePromise(t *testing.T) {
	for name, c := range map[string]struct {
		body, renewal string
		event         func(*rig)
	}{
		"silent caller": {mutex, "200", func(*rig) {}},
		"revocation":    {mutex, "410 revoked", func(r *rig) { r.lab.Revoke("k") }},
		"max_hold":      {`{"name": "k", "max_hold": 5}`, "200", func(*rig) {}},
		"stop":          {mutex, "200", func(r *rig) { r.agent.Stop(); r.want("503 stopping", r.put(2, mutex)) }},
		"outage":        {mutex, "200", func(r *rig) { r.client.Partition() }},
	} {
		inBubble(t, func(r *rig) {
			start, valid := time.Now(), r.want("200", r.put(1, c.body)).validity()
			c.event(r)
			synctest.Wait()
			r.want(c.renewal, r.renew(1))
			r.hold(0)
			if after := time.Since(start) - valid; after < 3*time.Second || after > 4*time.Second {
				t.Errorf("%s: the next holder entered %v after the caller's deadline, want the margin of 3s", name, after)
			}
		})
	}
}

func TestValidityIsWhatTheStoreHasConfirmed(t *testing.T) {
	inBubble(t, func(r *rig) {
		first := r.put(1, mutex)
		r.client.Partition()
		time.Sleep(20 * time.Second)
		if left := r.want("200", r.renew(1)).Valid; first.Valid != 26.431 || left != 6.631 {
			t.Errorf("valid for %v s, and for %v s after an outage of 20 s", first.Valid, left)
		}
		time.Sleep(7 * time.Second)
		r.want("410 lost", r.renew(1))
		r.want("410 lost", r.delete(1, ""))
	})
}

func TestLongWaitsKeepTheirOrderAndGetFreshGrants(t *testing.T) {
	inBubble(t, func(r *rig) {
		r.hold(65 * time.Second)
		order := make(chan int)
		for id := range 5 {
			go func() {
				sent := time.Now()
				for r.put(id, mutex).status == http.StatusAccepted {
					sent = time.Now()
				}
				if time.Since(sent) > freshLimit {
					t.Errorf("a request carried the grant after %v", time.Since(sent))
				}
				order <- id
				r.want("204", r.delete(id, ""))
			}()
			time.Sleep(7 * time.Second)
		}
		r.want("400 invalid", r.renew(0))
		for want := range 5 {
			if got := <-order; got != want {
				t.Errorf("caller %d was served in place of %d", got, want)
			}
		}
	})
}

func TestUncollectedTickIsUndone(t *testing.T) {
	for _, held := range []time.Duration{time.Second, pollLimit + 4*time.Second} { // granted, and still waiting
		inBubble(t, func(r *rig) {
			r.hold(held)
			r.want("202", r.put(1, yearly))
			time.Sleep(5 * time.Second)
			r.want("410 abandoned", r.put(1, yearly))
			if got := r.want("200", r.put(2, yearly)); got.Attempt != 1 {
				t.Errorf("got attempt %d, want 1", got.Attempt)
			}
		})
	}
}

func TestOutcomeOfATickIsRecorded(t *testing.T) {
	const success = `{"outcome": "succeeded"}`
	for want, end := range map[holdfast.Outcome]func(*rig){
		holdfast.RunSucceeded:   func(r *rig) { r.delete(1, success); r.want("409 not_due", r.put(2, yearly)) },
		holdfast.RunFailed:      func(r *rig) { r.lab.Revoke("k"); synctest.Wait(); r.want("410 revoked", r.delete(1, success)) },
		holdfast.RunInterrupted: func(r *rig) { time.Sleep(time.Minute); r.want("410 expired", r.delete(1, success)) },
	} {
		inBubble(t, func(r *rig) {
			r.want("200", r.put(1, yearly))
			end(r)
			if record, err := admin.Of(r.client.Client).Record(r.Context(), "k"); err != nil || record.LastRun.Outcome != want {
				t.Errorf("got %+v, %v; want the outcome %s", record, err, want)
			}
		})
	}
}

func TestJobRunsOncePerPeriod(t *testing.T) {
	inBubble(t, func(r *rig) {
		const period = `{"name": "k", "kind": "once", "every": 5400, "attempts": 2}`
		r.want("200", r.put(1, period))
		r.want("204", r.delete(1, `{"outcome": "failed"}`))
		if got := r.want("200", r.put(2, period)); got.Attempt != 2 || !got.Tick.IsZero() {
			t.Errorf("got %+v, want attempt 2 without a tick", got)
		}
		r.want("204", r.delete(2, `{"outcome": "succeeded"}`))
		time.Sleep(80 * time.Minute)
		r.want("409 not_due", r.put(3, period))
		time.Sleep(10 * time.Minute)
		r.want("200", r.put(4, period))
	})
}

func TestLeaderRequestWaitsForAChange(t *testing.T) {
	inBubble(t, func(r *rig) {
		start := time.Now()
		next := func(token int64) response {
			return r.sendAs(secret, "GET", fmt.Sprint("/v1/leader?name=k&token=", token), "")
		}
		time.AfterFunc(25*time.Second, func() { r.put(1, `{"name": "k", "kind": "election", "value": "here"}`) })
		none, first := r.want("200", next(0)), r.want("200", next(0))
		if none.Token != 0 || first.Value != "here" || time.Since(start) > 26*time.Second {
			t.Errorf("got %+v and %+v after %v", none, first, time.Since(start))
		}
		r.client.Partition()
		r.want("503 unavailable", next(first.Token))
	})
}

func TestBadRequestsChangeNothing(t *testing.T) {
	inBubble(t, func(r *rig) {
		for body, want := range map[string]string{
			``:                                              "name",
			`name=k`:                                        "not a JSON object",
			`{"name": "k"`:                                  "invalid JSON",
			`{"name": "k"}}`:                                "text after",
			"{\"name\": \"\xff\"}":                          "UTF-8",
			`{"name": "k", "tll": 1}`:                       `unknown field "tll"`,
			`{"name": "k", "ttl": "5s"}`:                    "ttl must be a number of seconds",
			`{"name": "k", "ttl": 30000}`:                   "up to 3600",
			`{"name": "k", "wait": 1e300}`:                  "wait",
			`{"name": "k", "limit": 3}`:                     "kind permit",
			`{"name": "k", "kind": "latch"}`:                "unknown kind",
			`{"name": "k", "kind": "permit"}`:               "limit",
			`{"name": "k", "kind": "once"}`:                 "schedule",
			`{"name": "k", "every": 60}`:                    "kind once",
			`{"name": "k", "kind": "once", "every": 1e300}`: "366 days",
			`{"name": "k", "kind": "once", "every": 60, "schedule": "@daily"}`: "together",
		} {
			if got := r.want("400 invalid", r.put(1, body)); !strings.Contains(got.Message, want) {
				t.Errorf("%s: got %q, want %q", body, got.Message, want)
			}
		}
		r.want("413 too_large", r.put(1, mutex+strings.Repeat(" ", maxBodyBytes)))
		r.want("401 unauthorized", r.sendAs("", "PUT", pathOf(2), mutex))
		r.want("400 invalid", r.sendAs(secret, "PUT", "/v1/leases/1", mutex))
		r.want("404 not_found", r.sendAs(secret, "POST", pathOf(2), mutex))
		r.want("200", r.put(1, mutex))
		r.want("401 unauthorized", r.sendAs(secret+"x", "DELETE", pathOf(1), ""))
		r.want("400 invalid", r.delete(1, `{"outcome": "fine"}`))
		r.want("200", r.renew(1))
	})
}

func TestNumberOfIDsIsLimited(t *testing.T) {
	inBubble(t, func(r *rig) {
		for id := range maxLive {
			r.agent.live[fmt.Sprint(id)] = nil
		}
		r.want("503 full", r.put(1, mutex))
		clear(r.agent.live)
		for id := range maxRemembered + 10 {
			r.agent.retire(fmt.Sprint(id), errReleased)
		}
		most := len(r.agent.ended.all)
		time.Sleep(rememberFor + 1)
		if r.delete(1, ""); most != maxRemembered || len(r.agent.ended.all) != 1 {
			t.Errorf("the agent remembers %d IDs, and later %d", most, len(r.agent.ended.all))
		}
	})
}

func TestLimitedWaitOutlastsAnOutageAtTheStart(t *testing.T) {
	inBubble(t, func(r *rig) {
		start, open := time.Now(), r.agent.config.Locks
		r.agent.config.Locks = func() (*holdfast.Client, error) {
			if time.Since(start) < 10*time.Second {
				return nil, holdfast.ErrUnavailable
			}
			return open()
		}
		r.hold(time.Minute)
		for id, c := range []struct {
			body, want string
			at         time.Duration
		}{
			{mutex, "503 unavailable", 0},
			{`{"name": "k", "wait": 5}`, "503 unavailable", 5 * time.Second},
			{`{"name": "k", "wait": 20}`, "409 held", 25 * time.Second},
		} {
			got := r.put(id, c.body)
			for got.status == http.StatusAccepted {
				got = r.put(id, c.body)
			}
			if r.want(c.want, got); time.Since(start).Round(time.Second) != c.at {
				t.Errorf("%s ended at %v, want %v", c.body, time.Since(start), c.at)
			}
		}
	})
}

func TestGrantNamesItsRequest(t *testing.T) {
	inBubble(t, func(r *rig) {
		if first, renewal := r.put(7, mutex), r.renew(7); first.ID != idOf(7) || renewal.ID != idOf(7) {
			t.Errorf("got the IDs %q and %q, want %q", first.ID, renewal.ID, idOf(7))
		}
	})
}

func TestReleaseEndsOnlyTheLeasesOfDeadCallersAndUncollectedGrants(t *testing.T) {
	inBubble(t, func(r *rig) {
		r.want("200", r.put(1, `{"name": "a", "release_at_exit": true}`))
		r.want("200", r.put(2, `{"name": "b"}`))
		r.hold(time.Second)
		r.want("202", r.put(3, mutex))
		r.agent.Release(func(l Lease) bool { return l.ReleaseAtExit })
		synctest.Wait()
		if holders, err := r.client.Holders(r.Context()); len(holders) != 1 || holders[0].Name != "b" {
			t.Errorf("got %+v, %v; want only b", holders, err)
		}
	})
}

func TestSecondJobWithOneNameIsRefused(t *testing.T) {
	inBubble(t, func(r *rig) {
		r.want("200", r.put(1, `{"name": "k", "kind": "once", "schedule": "CRON_TZ=UTC @hourly"}`))
		r.want("204", r.delete(1, `{"outcome": "succeeded"}`))
		r.want("503 refused", r.put(2, `{"name": "k", "kind": "once", "schedule": "CRON_TZ=UTC @daily"}`))
	})
}

func TestPausedJobIsNotDue(t *testing.T) {
	inBubble(t, func(r *rig) {
		if err := admin.Of(r.client.Client).Job("k").Pause(r.Context()); err != nil {
			t.Fatal(err)
		}
		r.want("409 not_due", r.put(1, yearly))
	})
}

func TestHelloAcceptsTheStoreThatOlderClientsSend(t *testing.T) {
	inBubble(t, func(r *rig) { r.want("200", r.sendAs(secret, "POST", "/v1/hello", `{"store": "redis:"}`)) })
}
