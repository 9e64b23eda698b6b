package lockjson

import (
	"encoding/json"
	"regexp"
	"slices"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
)

func TestUnknownWaitersDifferFromNone(t *testing.T) {
	for waiters, want := range map[int]string{-1: `"waiters_unknown":true`, 0: `"waiters":0`, 3: `"waiters":3`} {
		text, err := json.Marshal(NewHold(holdfast.Holder{Waiters: waiters}, time.Now()))
		if got := regexp.MustCompile(`"waiters[^,}]*`).FindAllString(string(text), -1); err != nil || !slices.Equal(got, []string{want}) {
			t.Errorf("%d waiters: got %q, %v; want %s", waiters, got, err, want)
		}
	}
}
