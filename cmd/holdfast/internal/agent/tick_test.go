package agent

import (
	"fmt"
	"strings"
	"testing"
	"time"
)

// namedTick is the request for an hourly tick that began some time ago, with further fields.
func namedTick(ago time.Duration, fields string) string {
	at := time.Now().Add(-ago)
	return fmt.Sprintf(`{"name": "k", "kind": "once", "tick": %q, "next": %q, %s}`,
		at.Format(time.RFC3339Nano), at.Add(time.Hour).Format(time.RFC3339Nano), fields)
}

func TestTickThatTheCallerNamesRunsOnce(t *testing.T) {
	inBubble(t, func(r *rig) {
		const text = `"schedule": "0 0 1 1 *"` // It is not read, so it causes no warning.
		const ago = 1500 * time.Millisecond
		if got := r.want("200", r.put(1, namedTick(ago, text))); !got.Tick.Equal(time.Now().Add(-ago)) || len(got.Warnings) > 0 {
			t.Errorf("got %+v, want the caller's tick and no warning", got)
		}
		r.want("204", r.delete(1, `{"outcome": "succeeded"}`))
		r.want("409 not_due", r.put(2, namedTick(ago, text)))
		r.want("409 not_due", r.put(3, namedTick(time.Hour, text)))
		r.want("200", r.put(4, namedTick(ago-time.Millisecond, text)))
	})
}

func TestNamedTickOfAnotherJobOrZoneIsRefused(t *testing.T) {
	inBubble(t, func(r *rig) {
		r.want("200", r.put(1, namedTick(time.Minute, `"schedule": "Asia/Kolkata hourly", "job": "a"`)))
		r.want("204", r.delete(1, `{"outcome": "succeeded"}`))
		r.want("503 refused", r.put(2, namedTick(time.Minute, `"schedule": "Asia/Kolkata hourly", "job": "b"`)))
		r.want("503 refused", r.put(3, namedTick(0, `"schedule": "UTC hourly", "local_zone": true`)))
	})
}

func TestIncompleteTickIsRefused(t *testing.T) {
	inBubble(t, func(r *rig) {
		for i, body := range []string{
			namedTick(0, `"every": 60`),
			strings.Replace(namedTick(0, `"schedule": "@hourly"`), `"next"`, `"job"`, 1),
			`{"name": "k", "kind": "once", "schedule": "@hourly", "local_zone": true}`,
			`{"name": "k", "job": "a"}`,
		} {
			r.want("400 invalid", r.put(i, body))
		}
	})
}
