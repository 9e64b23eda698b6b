package record_test

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/record"
)

func TestFullGroupFitsAValueAndRefusesFurtherReplicas(t *testing.T) {
	g, now := new(record.GroupState), time.Date(2027, 6, 1, 12, 0, 0, 123e6, time.UTC)
	replica := func(i int) record.Replica {
		return record.Replica{
			ID: fmt.Sprintf("%012d", i), Host: strings.Repeat("h", 300), PID: 4194304, Version: strings.Repeat("v", 300),
			Started: now, Crontab: fmt.Sprintf("%016d", i), Jobs: 10000, Each: 10000, Loading: true, Refused: true,
		}
	}
	for i := range record.MaxReplicas {
		if !g.Beat(replica(i), now) {
			t.Fatalf("replica %d was refused", i)
		}
		for i := range g.Crontabs {
			g.Crontabs[i].Dropped, g.Crontabs[i].Stopped, g.Crontabs[i].Lost = now, now, now
		}
		if data, _ := json.Marshal(record.Record{Kind: record.Group, Group: g}); len(data) > driver.MaxValueBytes {
			t.Errorf("with %d replicas, the group has %d bytes", i+1, len(data))
		}
	}
	if g.Beat(replica(-1), now) || !g.Beat(replica(0), now) {
		t.Error("a full group must refuse only new replicas")
	}
	if !g.Beat(replica(-1), now.Add(record.MaxSilence+time.Second)) {
		t.Error("lost replicas keep a new one out")
	}
}

func TestJobIsNotRemovedWhileAReplicaIsLoading(t *testing.T) {
	g, job, now := new(record.GroupState), &record.JobState{Crontabs: []string{"old"}}, time.Now()
	g.Beat(record.Replica{Crontab: "old"}, now)
	for _, loading := range []bool{true, false} {
		now = now.Add(time.Second)
		g.Beat(record.Replica{Crontab: "new", Jobs: 1, Loading: loading}, now)
		if g.HasRemoved(job, time.Time{}, now) == loading {
			t.Errorf("with Loading %v, HasRemoved is the same", loading)
		}
	}
}
