package agent

import (
	"fmt"
	"strings"
	"testing"
	"time"
)

func TestHoldersHaveTheirCallersLabels(t *testing.T) {
	inBubble(t, func(r *rig) {
		r.caller(7).send("200", acquire(1, `{"name": "k", "label": "billing"}`))
		time.Sleep(5 * time.Second)
		holders, err := r.lab.Client(nil).HoldersOf(r.Context(), "k")
		if err != nil || len(holders) != 1 || holders[0].Label != "billing" {
			t.Errorf("got %+v and %v, want the label billing", holders, err)
		}
	})
}

func TestLabelThatCannotBeShownIsRefused(t *testing.T) {
	inBubble(t, func(r *rig) {
		for _, label := range []string{strings.Repeat("x", 257), "two\nlines"} {
			r.want("400 invalid", r.put(1, fmt.Sprintf(`{"name": "k", "label": %q}`, label)))
		}
	})
}
