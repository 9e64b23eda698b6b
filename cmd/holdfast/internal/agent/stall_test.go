package agent

import (
	"errors"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdfast-go/holdfast"
)

const election = `{"name": "k", "kind": "election", "value": "v"}`

func (r *rig) stall(id int) response { return r.sendAs(secret, "POST", pathOf(id)+"/stall", "") }

func (r *rig) wantLogged(part string) {
	r.Helper()
	synctest.Wait()
	if n := len(r.warnings); n != 1 {
		r.Errorf("got %d warnings, want one", n)
	} else if text := <-r.warnings; !strings.Contains(text, part) {
		r.Errorf("got the warning %q, want %q in it", text, part)
	}
}

func TestStallEndsALeaseButKeepsItsLockUntilThePromiseEnds(t *testing.T) {
	inBubble(t, func(r *rig) {
		start, valid := time.Now(), r.want("200", r.put(1, election)).validity()
		r.want("204", r.stall(1))
		r.want("204", r.stall(1))
		r.want("410 no_progress", r.renew(1))
		r.wantLogged("no progress")
		if _, err := r.lab.Client(nil).Election("k", nil).Leader(r.Context()); !errors.Is(err, holdfast.ErrNotHeld) {
			t.Errorf("got %v, want no leader", err)
		}
		r.hold(0)
		if got := time.Since(start); got < valid || got > 31*time.Second {
			t.Errorf("the lock was free after %v, want after the promised %v and within the TTL", got, valid)
		}
		synctest.Wait()
		r.want("410 no_progress", r.stall(1))
	})
}

func TestReleaseThatOvertakesAStallHasItsCause(t *testing.T) {
	inBubble(t, func(r *rig) {
		r.want("200", r.put(1, election))
		r.want("410 no_progress", r.delete(1, `{"no_progress": true}`))
		r.wantLogged("no progress")
		r.want("200", r.put(2, `{"name": "k", "kind": "election", "wait": 0}`))
		r.caller(7).send("410 no_progress", operation{Op: "stall", ID: idOf(1)})
		r.want("200", r.renew(2))
	})
}

func TestOnlyALeaderCanStall(t *testing.T) {
	inBubble(t, func(r *rig) {
		r.want("200", r.put(1, mutex))
		r.want("202", r.put(2, election))
		r.want("400 invalid", r.stall(1))
		r.want("400 invalid", r.stall(2))
		r.want("410 unknown", r.stall(3))
		r.want("200", r.renew(1))
	})
}
