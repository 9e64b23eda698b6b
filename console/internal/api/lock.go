package api

import (
	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/console/internal/snapshot"
	"github.com/holdfast-go/holdfast/internal/admin"
	"github.com/holdfast-go/holdfast/internal/output/lockjson"
)

// newEntries returns the objects that "holdfast ls --json" has for l: one for each hold, and
// one for a record without a hold.
func newEntries(l *snapshot.Lock, cycles lockjson.Deadlocks, stored func(admin.Record) lockjson.Stored) []any {
	entries := make([]any, 0, len(l.Holds))
	var content lockjson.Stored
	if l.Record != nil {
		content = stored(*l.Record)
	}
	for _, h := range l.Holds {
		hold := lockjson.NewHold(h, l.ReadAt)
		hold.Usage = lockjson.Usage{InUse: l.InUse, Limit: l.Limit}
		cycles.Annotate(&hold)
		if l.HeldForRecord() {
			hold.Stored = content
		}
		entries = append(entries, hold)
	}
	if l.Record != nil && !l.HeldForRecord() {
		unheld := lockjson.NewUnheld(*l.Record)
		unheld.Stored = content
		entries = append(entries, unheld)
	}
	return entries
}

type deadlock struct {
	Members []lockjson.DeadlockMember `json:"members"`
}

func newDeadlocks(cycles []holdfast.Deadlock) []deadlock {
	all := make([]deadlock, len(cycles))
	for i, cycle := range cycles {
		all[i].Members = lockjson.NewDeadlock(cycle)
	}
	return all
}
