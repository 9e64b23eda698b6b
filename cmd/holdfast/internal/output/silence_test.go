package output

import (
	"encoding/json"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/admin"
)

func TestSilentHolderIsShownWithItsSilence(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		live := holdfast.Holder{Name: "k", Kind: "mutex", Host: "web", PID: 7, Until: time.Now().Add(time.Minute)}
		silent := live
		silent.SilentSince = time.Now().Add(-43 * time.Second)
		mutex, readers := Entry{Holds: []holdfast.Holder{silent}}, Entry{Holds: []holdfast.Holder{live, silent}}
		readers.Holds[0].Kind, readers.Holds[1].Kind = KindRead, KindRead
		revoked := silent
		revoked.Revoked = true
		job := admin.Record{Name: "k", Kind: "once", LastRun: holdfast.RunInfo{Outcome: holdfast.RunInProgress}, SilentSince: silent.SilentSince}
		object, _ := json.Marshal(ListJSON([]Entry{mutex}))
		for want, got := range map[string]string{
			"state        held: silent for 43s, so": Details(mutex, "", verbatim),
			"revoked: silent for 43s; a dead":       Details(Entry{Holds: []holdfast.Holder{revoked}}, "", verbatim),
			" running,silent ":                      JobList([]admin.Record{job}, 0),
			"2       silent for 43s  web":           Details(readers, "", verbatim),
			"  silent for 43s\n":                    List([]Entry{mutex}, 0),
			"  1 silent for up to 43s\n":            List([]Entry{readers}, 0),
			`"silent_since":"1999-12-31T23:59:17Z"`: string(object),
		} {
			if !strings.Contains(got, want) {
				t.Errorf("want %q in:\n%s", want, got)
			}
		}
	})
}

func TestWatchReportsSilenceOnce(t *testing.T) {
	state := func(since time.Time) string {
		return (&Snapshot{Entries: []Entry{{Holds: []holdfast.Holder{{Name: "k", SilentSince: since}}}}}).state()
	}
	now := time.Now()
	if state(now) == state(time.Time{}) || state(now) != state(now.Add(time.Millisecond)) {
		t.Error("the state must change with the start of a silence, and not with its estimated time")
	}
}

func TestPendingCountOfWaitersIsNotKnownYet(t *testing.T) {
	if got := describeWaiters(holdfast.Holder{Waiters: -1, WaitersPending: true}); !strings.HasPrefix(got, "not known yet") {
		t.Errorf("got %q", got)
	}
}
