package record_test

import (
	"reflect"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/admin"
	"github.com/holdfast-go/holdfast/internal/record"
)

// Stores keep these records, so their fields must keep their names and meanings.
func TestStoredFormat(t *testing.T) {
	inBubble(t, func(e *env) {
		c, now := e.open(), time.Now()
		leader := e.campaign(c, "")
		defer leader.Unlock()
		for data, want := range map[string]admin.Record{
			`{"kind":"latch","count":2,"round":7,"updates":"AAAAAAAAAAc=","added_later":1}`: {Kind: "latch", Count: 2},
			`{"kind":"election","token":1,"text":"address","host":"h","pid":9}`: {
				Kind: "election", Leader: holdfast.Leader{Value: "address", Token: 1, Host: "h", PID: 9},
			},
			`{"kind":"once","token":4,"text":"exit 3","host":"h","pid":9,"period_ns":3600000000000,"outcome":"failed","took_ns":1000000000}`: {
				Kind: "once", LastRun: holdfast.RunInfo{
					Token: 4, Host: "h", PID: 9, Period: time.Hour, Outcome: holdfast.RunFailed, Took: time.Second, Details: "exit 3", Attempt: 1,
					Started: now.Add(-time.Second), Due: now.Add(59*time.Minute - time.Second),
				},
			},
		} {
			e.must(errorOf(c.net.Put(e.Context(), driver.Put{Name: "k", IfAtMost: 2, Version: 2, Data: []byte(data)})))
			if want.Name = "k"; want.Kind == "once" {
				want.Failed, want.LastFailure = true, want.LastRun
			}
			if got, err := admin.Of(c.Client).Record(e.Context(), "k"); got != want {
				e.Errorf("%s was read as %+v, %v", data, got, err)
			}
		}
	})
}

func TestStoredFormatOfJobState(t *testing.T) {
	inBubble(t, func(e *env) {
		const at = `"2000-01-01T00:00:00Z"`
		const data = `{"kind":"job","job":{"schedule":"s","registered":` + at + `,"due":` + at + `,"pauses":[{"since":` + at + `,"host":"h"}],` +
			`"runs":[{"token":4,"attempt":1,"manual":true,"started":` + at + `,"ran_ns":5,"outcome":"succeeded"}],` +
			`"failure":{"tick":` + at + `,"overlapping":true,"started":` + at + `,"outcome":"failed","text":"t","output":"o"}}}`
		c, now := e.open(), time.Now().UTC()
		e.must(errorOf(c.net.Put(e.Context(), driver.Put{Name: "holdfast:job:k", Version: 2, Data: []byte(data)})))
		want := admin.JobState{
			Schedule: "s", Registered: now, Due: now, Pauses: record.Pauses{{Since: now, Host: "h"}},
			Runs: []holdfast.RunInfo{{Token: 4, Attempt: 1, Manual: true, Started: now, Took: 5, Outcome: holdfast.RunSucceeded}},
		}
		if got, err := admin.Of(c.Client).Job("k").State(e.Context()); !reflect.DeepEqual(got, want) {
			e.Errorf("the state was read as %+v, %v", got, err)
		}
		failure := holdfast.RunInfo{Tick: now, Overlapping: true, Started: now, Outcome: holdfast.RunFailed, Details: "t", Output: "o"}
		if got, err := admin.Of(c.Client).Record(e.Context(), "k"); got.LastFailure != failure {
			e.Errorf("the failure was read as %+v, %v", got.LastFailure, err)
		}
	})
}
