//go:build soak && (linux || darwin || freebsd)

package compat

import (
	"fmt"
	"slices"
	"strings"
	"testing"
)

// A hold is an entry in the contenders' log.
type hold struct {
	client      string // the version, a hyphen and a number
	goroutine   int
	token, time int64
	requested   int64 // the time at which the call began
	fingerprint string
	weight      int // out of capacity

	besideOtherVersion bool
}

// capacity is the weight of an exclusive hold. See the contender.
const capacity = 300

func (h hold) version() string { return h.client[:strings.LastIndexByte(h.client, '-')] }

// readHolds returns the holds that have begun. It checks that no holds overlap unless they fit
// the lock together, and that tokens grow from each hold to those that it excludes.
//
// With earlyTokens, a call takes its token before its grant, and another hold can pass in between.
// As promised, its token must still exceed those of all holds that began before the call.
func readHolds(t *testing.T, log string, earlyTokens bool) (holds []hold) {
	t.Helper()
	active := map[string]hold{}     // by line
	var highest [capacity + 1]int64 // token by weight
	for line := range strings.Lines(readFile(t, log)) {
		if !strings.HasSuffix(line, "\n") {
			break // still being written
		}
		if _, ends := active[line]; ends {
			delete(active, line)
			continue
		}
		var h hold
		_, err := fmt.Sscan(line, &h.client, &h.goroutine, &h.token, &h.fingerprint, &h.weight, &h.time, &h.requested)
		must(t, err)
		total := h.weight
		for _, other := range active {
			total += other.weight
			h.besideOtherVersion = h.besideOtherVersion || other.version() != h.version()
		}
		if total > capacity {
			t.Fatalf("hold %+v overlaps %+v", h, active)
		}
		last := slices.Max(highest[capacity-h.weight+1:])
		if earlyTokens {
			last = highestTokenBefore(holds, h.requested)
		}
		if h.token <= last {
			t.Fatalf("the token of %+v does not exceed %d", h, last)
		}
		active[line], highest[h.weight], holds = h, max(highest[h.weight], h.token), append(holds, h)
	}
	return holds
}

func highestTokenBefore(holds []hold, time int64) (token int64) {
	for _, h := range holds {
		if h.time < time {
			token = max(token, h.token)
		}
	}
	return token
}
