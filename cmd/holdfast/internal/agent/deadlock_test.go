package agent

import (
	"fmt"
	"strings"
	"testing"
)

func TestOnlyTheCallersInADeadlockAreWarnedAndGoOnWaiting(t *testing.T) {
	inBubble(t, func(r *rig) {
		const a, b = `{"name": "a"}`, `{"name": "password=hunter2"}`
		first, second, bystander := r.caller(1), r.caller(2), r.caller(3)
		first.send("200", acquire(1, a))
		second.send("200", acquire(2, b))
		first.send("202", acquire(3, b, 1), acquire(4, b, 1))
		second.send("202", acquire(5, a, 2))
		bystander.send("202", acquire(6, a))
		ready := pollTogether(first, second, bystander)
		if got, want := fmt.Sprint(ready), fmt.Sprint([][]string{{idOf(3), idOf(4)}, {idOf(5)}, nil}); got != want {
			t.Errorf("the polls have named %s, want %s", got, want)
		}

		replies := first.send("202", acquire(3, b, 1), acquire(4, b, 1), acquire(3, b, 1)) // A reply may be lost.
		replies = append(replies, second.send("202", acquire(5, a, 2))...)
		if got := bystander.send("202", acquire(6, a))[0].Warnings; got != nil {
			t.Errorf("the bystander got %q", got)
		}
		replies = append(replies, r.want("202", r.put(5, a)))
		want := strings.Join(replies[0].Warnings, "\n")
		if !strings.Contains(want, `holds "a" and waits for`) || !strings.Contains(want, "pid 2 on") || strings.Contains(want, "hunter2") {
			t.Errorf("got the warning %q", want)
		}
		for _, reply := range replies {
			if got := strings.Join(reply.Warnings, "\n"); got != want {
				t.Errorf("got %q, want the same warning for all calls", got)
			}
		}

		bystander.send("204", release(6))
		first.send("204", release(1))
		second.awaitReady(5)
		if got := second.send("200", acquire(5, a, 2))[0].Warnings; got != nil {
			t.Errorf("the grant has the warnings %q", got)
		}
	})
}
