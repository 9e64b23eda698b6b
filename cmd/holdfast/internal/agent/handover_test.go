package agent

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
)

func (r *rig) detach(id int) response { return r.sendAs(secret, "POST", pathOf(id)+"/detach", "") }

func adoptionOf(h holdfast.Handle) string { return fmt.Sprintf(`{"handle": %q}`, string(h)) }

func (r *rig) adopt(id int, h holdfast.Handle) response {
	return r.sendAs(secret, "PUT", pathOf(id)+"/adopt", adoptionOf(h))
}

// detachedByGo returns the handle of a lock with a TTL of five minutes.
func (r *rig) detachedByGo() holdfast.Handle {
	lease, err := r.lab.Client(nil).Mutex("k", &holdfast.MutexOptions{TTL: 5 * time.Minute}).Lock(r.Context())
	if err != nil {
		r.Fatal(err)
	}
	handle, err := lease.Detach(r.Context())
	if err != nil {
		r.Fatal(err)
	}
	return handle
}

func (r *rig) wantHeld(want bool, when string) {
	r.Helper()
	if _, err := r.lab.Client(nil).Holder(r.Context(), "k"); errors.Is(err, holdfast.ErrNotHeld) == want {
		r.Errorf("%s: got the error %v, want the lock held: %v", when, err, want)
	}
}

func TestDetachedLockIsAdoptedOnce(t *testing.T) {
	inBubble(t, func(r *rig) {
		first := r.want("200", r.put(1, `{"name": "k", "ttl": 600}`))
		handle := r.want("200", r.detach(1)).Handle
		if again := r.want("200", r.detach(1)).Handle; !first.Detachable || again != handle {
			t.Errorf("detachable: %v; the repeated request got the same handle: %v", first.Detachable, again == handle)
		}
		for _, got := range []response{r.renew(1), r.delete(1, ""), r.put(1, mutex)} {
			if r.want("410 detached", got); got.Handle != "" {
				t.Error("another request got the handle")
			}
		}
		r.agent.Release(func(Lease) bool { return true })
		time.Sleep(9 * time.Minute)
		r.want("200", r.adopt(2, handle))
		if got := r.want("200", r.adopt(2, handle)); got.Token != first.Token || got.Name != "k" || got.Valid < 500 {
			t.Errorf("got %+v, want the name, the token %d and the TTL of the first lease", got, first.Token)
		}
		r.want("410 lost", r.adopt(3, handle))
		r.want("204", r.delete(2, ""))
		r.wantHeld(false, "after the release")
	})
}

func TestSlowHandoverIsReportedByAPoll(t *testing.T) {
	inBubble(t, func(r *rig) {
		c, detach := r.caller(1), operation{Op: "detach", ID: idOf(1)}
		c.send("200", acquire(1, mutex))
		r.client.Delay(time.Second)
		c.send("202", detach)
		c.awaitReady(1)
		adopt := operation{Op: "adopt", ID: idOf(2), Body: []byte(adoptionOf(c.send("200", detach)[0].Handle))}
		c.send("202", adopt)
		c.awaitReady(2)
		c.send("200", adopt)
	})
}

// beginAdoption asks for an adoption that the store grants after the delay, and does not collect it.
func (r *rig) beginAdoption(delay time.Duration) holdfast.Handle {
	handle := r.detachedByGo()
	r.client.Delay(delay)
	r.caller(1).send("202", operation{Op: "adopt", ID: idOf(1), Body: []byte(adoptionOf(handle))})
	return handle
}

func TestAdoptionCanBeCollectedLate(t *testing.T) {
	for _, late := range []time.Duration{4 * time.Second, 4 * time.Minute} {
		inBubble(t, func(r *rig) {
			handle := r.beginAdoption(time.Second)
			time.Sleep(late)
			if got := r.want("200", r.adopt(1, handle)); got.Token != handle.Token() || got.validity() < 2*time.Minute {
				t.Errorf("after %v: got %+v, want the handle's token and a renewed lease", late, got)
			}
			r.want("204", r.delete(1, ""))
			r.wantHeld(false, "after the release")
		})
	}
}

func TestAdoptionOutlastsAnOutageWhileItsCallerIsBusy(t *testing.T) {
	inBubble(t, func(r *rig) {
		handle := r.detachedByGo()
		r.want("409 held", r.put(2, `{"name": "k", "wait": 0}`)) // A store that has never replied gets no retry.
		r.client.Partition()
		r.want("202", r.adopt(1, handle))
		time.Sleep(10 * time.Second)
		r.client.Heal()
		time.Sleep(time.Minute)
		r.want("200", r.adopt(1, handle))
		r.want("204", r.delete(1, ""))
	})
}

func TestAdoptionThatNobodyCollectsLastsForItsTTL(t *testing.T) {
	inBubble(t, func(r *rig) {
		handle := r.beginAdoption(time.Second)
		time.Sleep(4*time.Minute + 55*time.Second)
		r.wantHeld(true, "within the TTL")
		time.Sleep(10 * time.Second)
		r.wantHeld(false, "after the TTL")
		if got := r.want("410 abandoned", r.adopt(1, handle)); strings.Contains(got.Message, "try again") {
			t.Errorf("got %q, but the handle is used up", got.Message)
		}
	})
}

func TestAdoptionThatIsGivenUpReleasesItsLock(t *testing.T) {
	for name, leave := range map[string]func(*rig, holdfast.Handle){
		"withdrawn": func(r *rig, _ holdfast.Handle) { r.delete(1, "") },
		"withdrawn after a lost grant": func(r *rig, handle holdfast.Handle) {
			time.Sleep(time.Second)
			r.want("200", r.adopt(1, handle))
			r.want("204", r.delete(1, `{"outcome": "not_started"}`))
		},
		"its caller has exited": func(r *rig, _ holdfast.Handle) { r.agent.Release(func(Lease) bool { return false }) },
		"the agent stops":       func(r *rig, _ holdfast.Handle) { r.agent.Stop() },
	} {
		for _, after := range []time.Duration{0, time.Minute} { // during the adoption, and after it
			inBubble(t, func(r *rig) {
				handle := r.beginAdoption(500 * time.Millisecond)
				time.Sleep(after)
				r.client.Delay(0)
				leave(r, handle)
				time.Sleep(abandonAfter + time.Millisecond)
				r.wantHeld(false, fmt.Sprint(name, " after ", after))
				if live, _ := r.agent.Leases(); live > 0 {
					t.Errorf("%s after %v: the call would delay a shutdown", name, after)
				}
			})
		}
	}
}

func TestStoppingAgentHandsOutAnAdoptionThatIsUnderWay(t *testing.T) {
	inBubble(t, func(r *rig) {
		handle := r.beginAdoption(time.Second)
		r.agent.Stop()
		time.Sleep(2 * time.Second)
		r.want("200", r.adopt(1, handle))
		r.want("204", r.delete(1, ""))
	})
}

func TestLockIsReleasedIfItsCallerHasGivenUpOnTheHandle(t *testing.T) {
	for _, after := range []time.Duration{0, 10 * time.Second} { // during the detach, and after it
		inBubble(t, func(r *rig) {
			c := r.caller(1)
			c.send("200", acquire(1, `{"name": "k", "ttl": 900}`))
			r.client.Delay(time.Second)
			c.send("202", operation{Op: "detach", ID: idOf(1)})
			time.Sleep(after)
			r.want("410 detached", r.delete(1, `{"no_handle": true}`))
			time.Sleep(10 * time.Second)
			r.wantHeld(false, fmt.Sprint("after ", after))
		})
	}
}

func TestLeaseThatCannotBeDetachedGoesOn(t *testing.T) {
	inBubble(t, func(r *rig) {
		for id, kind := range []string{`"read"`, `"write"`, `"election"`, `"permit", "limit": 2`, `"once", "every": 60`} {
			if r.want("200", r.put(id, fmt.Sprintf(`{"name": "k%d", "kind": %s}`, id, kind))).Detachable {
				t.Errorf("%s is said to be detachable", kind)
			}
			r.want("400 invalid", r.detach(id))
			r.want("200", r.renew(id))
		}
		r.want("410 unknown", r.detach(9))
	})
}

func TestLostLeaseGivesNoHandle(t *testing.T) {
	inBubble(t, func(r *rig) {
		r.want("200", r.put(1, mutex))
		r.lab.Revoke("k")
		time.Sleep(time.Second)
		r.want("410 revoked", r.detach(1))
		r.want("410 revoked", r.detach(1))
		r.wantHeld(false, "after the failure")
	})
}

func TestErrorsDoNotShowAHandle(t *testing.T) {
	inBubble(t, func(r *rig) {
		handle := r.detachedByGo()
		for _, body := range []string{adoptionOf(handle[:len(handle)-1]), fmt.Sprintf(`{"handle": %q, "ttl": -1}`, string(handle)), `{}`} {
			if got := r.want("400 invalid", r.sendAs(secret, "PUT", pathOf(1)+"/adopt", body)); strings.Contains(got.Message, "hf1_") {
				t.Errorf("got %q", got.Message)
			}
		}
		r.want("200", r.adopt(1, handle))
		r.want("204", r.delete(1, ""))
	})
}
