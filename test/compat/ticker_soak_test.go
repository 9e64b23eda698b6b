//go:build soak && (linux || darwin || freebsd)

package compat

import (
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"
)

// TestMixedAdapters runs the schedulers' adapters of the latest release beside the current ones, and
// lets each run alone.
func TestMixedAdapters(t *testing.T) {
	url := hashKind.url(t)
	old, upgraded := cli{latest.program(t, "./test/compat/ticker"), url}, cli{current.program(t, "./test/compat/ticker"), url}
	var machines []*process
	ticks := func(adapter string) (all []int) {
		for _, p := range machines {
			for line := range strings.Lines(readFile(t, p.output)) {
				if text, ok := strings.CutPrefix(line, "ran "+adapter+" "); ok {
					tick, err := strconv.Atoi(strings.TrimSpace(text))
					must(t, err)
					all = append(all, tick)
				}
			}
		}
		slices.Sort(all)
		return all
	}
	awaitTicks := func() {
		for range 3 {
			before := len(ticks("gocron"))
			pollCommand(t, "another tick has run", func() bool { return len(ticks("gocron")) > before })
		}
		time.Sleep(time.Second) // A scheduler that stops during its tick may lose that.
	}
	for i, c := range []cli{old, upgraded, old} {
		machines = append(machines, c.start(t, ""))
		if awaitTicks(); i > 0 {
			machines[i-1].release(t)
			awaitTicks()
		}
	}
	machines[2].release(t)
	for _, adapter := range []string{"gocron", "robfig"} {
		all := ticks(adapter)
		for i := range all {
			if all[i] != all[0]+i {
				t.Fatalf("with %s, a tick has not run exactly once: %v", adapter, all)
			}
		}
	}
}
