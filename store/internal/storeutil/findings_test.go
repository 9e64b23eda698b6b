package storeutil

import (
	"testing"

	"github.com/holdfast-go/holdfast/driver"
)

func TestOnlyTwoVotersGetAWarning(t *testing.T) {
	for voters, want := range map[int]driver.Severity{1: driver.Fine, 2: driver.Warning, 3: driver.Fine} {
		if f := VotersFinding("members", voters); f.Severity != want {
			t.Errorf("%d voters: got %+v, want %v", voters, f, want)
		}
	}
}
