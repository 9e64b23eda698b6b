// Package api has the console's replies to programs: JSON and Prometheus metrics. Their field
// and metric names are a compatibility promise.
package api

import (
	"bufio"
	"bytes"
	"encoding/json"
	"io"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/console/internal/snapshot"
	"github.com/holdfast-go/holdfast/internal/output/lockjson"
	"github.com/holdfast-go/holdfast/internal/output/shardgroup"
)

// An Error is the body of a reply that has no data.
type Error struct {
	Error string `json:"error"`
}

// freshness starts each reply that has data of the store.
type freshness struct {
	ReadAt time.Time `json:"read_at"`
	Stale  bool      `json:"stale"`
	Error  string    `json:"error,omitempty"` // why it is stale
}

func newFreshness(readAt time.Time, err error) freshness {
	f := freshness{ReadAt: lockjson.Time(readAt)}
	if err != nil {
		f.Stale, f.Error = true, err.Error()
	}
	return f
}

// WriteLocks writes the reply of /api/v1/locks: a page of the total results of a search in s,
// which may have failed.
func WriteLocks(w io.Writer, s *snapshot.Snapshot, page []*snapshot.Lock, total int, searchErr error) error {
	head := struct {
		freshness
		Total     int        `json:"total"` // the names that match, on all pages
		Omitted   int        `json:"omitted"`
		Failures  []string   `json:"failures"`
		Deadlocks []deadlock `json:"deadlocks"`
	}{
		newFreshness(s.ReadAt, s.Err), total, s.Omitted,
		messages(append([]error{s.RecordsErr, s.DeadlocksErr, searchErr}, s.Failures...)...), newDeadlocks(s.Deadlocks),
	}
	cycles := lockjson.NewDeadlocks(s.Deadlocks)
	return writeList(w, head, "locks", page, func(l *snapshot.Lock) []any { return newEntries(l, cycles, lockjson.NewStored) })
}

// writeList writes the object head with one more field, an array of the entries of all items. It
// encodes one item at a time, because a page may have all that the store has.
func writeList[T any](w io.Writer, head any, field string, items []T, entries func(T) []any) error {
	text, err := json.Marshal(head)
	if err != nil {
		return err
	}
	out := bufio.NewWriterSize(w, 32<<10) // it keeps the first error
	out.Write(bytes.TrimSuffix(text, []byte("}")))
	out.WriteString(`,"` + field + `":[`)
	encoder, separator := json.NewEncoder(out), ""
	for _, item := range items {
		for _, e := range entries(item) {
			out.WriteString(separator)
			if err := encoder.Encode(e); err != nil {
				return err
			}
			separator = ","
		}
	}
	out.WriteString("]}\n")
	return out.Flush()
}

// Lock is the reply of /api/v1/lock.
type Lock struct {
	freshness
	Name      string            `json:"name"`
	Failures  []string          `json:"failures"`
	Locks     []any             `json:"locks"`
	Queue     []lockjson.Waiter `json:"queue,omitzero"` // absent if it is unknown
	Group     *shardgroup.Group `json:"group,omitempty"`
	Timeline  []span            `json:"timeline"`
	Deadlocks []deadlock        `json:"deadlocks"`
}

type span struct {
	Kind        string           `json:"kind"`
	Token       int64            `json:"token,omitempty"`
	Holder      *lockjson.Client `json:"holder"`
	Fingerprint string           `json:"fingerprint"`
	Start       time.Time        `json:"start"`
	LastSeen    time.Time        `json:"last_seen"`
	Ended       bool             `json:"ended"`
}

// NewLock converts d.
func NewLock(d *snapshot.Detail) Lock {
	reply := Lock{
		freshness: newFreshness(d.ReadAt, d.Err), Name: d.Name, Failures: messages(d.QueueErr),
		Locks: newEntries(d.Lock, lockjson.NewDeadlocks(d.Deadlocks), lockjson.NewStoredInFull), Timeline: []span{}, Deadlocks: newDeadlocks(d.Deadlocks),
	}
	if len(d.Queue) > 0 || !d.NoQueue && d.QueueErr == nil && !d.MayHaveWaiters() {
		reply.Queue = lockjson.NewQueue(d.Queue)
	}
	if d.Group != nil && !d.Group.Partial {
		reply.Group = d.Group.Group
	}
	for _, s := range d.Timeline.Spans {
		reply.Timeline = append(reply.Timeline, span{
			Kind: s.Holder.Kind, Token: s.Holder.Token, Holder: lockjson.NewClient(s.Holder), Fingerprint: s.Holder.Fingerprint,
			Start: lockjson.Time(s.Start), LastSeen: lockjson.Time(s.LastSeen), Ended: s.Ended,
		})
	}
	return reply
}

// Findings is the reply of /api/v1/doctor.
type Findings struct {
	ReadAt   time.Time          `json:"read_at"`
	Findings []holdfast.Finding `json:"findings"`
}

func messages(errs ...error) []string {
	all := []string{}
	for _, err := range errs {
		if err != nil {
			all = append(all, err.Error())
		}
	}
	return all
}
