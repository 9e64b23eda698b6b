package sqlitestore

import (
	"strconv"
	"strings"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/store/sqlitestore/internal/database"
)

// lockRecord is the stored state of one lock name.
type lockRecord struct {
	counter   int64 // the latest token if an older client took it, and otherwise 0
	floor     int64 // no name without a counter has had a greater token
	oldestUse int64 // the least value of names.used; far in the future if there is none
	queued    bool  // there are tickets
	unqueued  bool  // there are waiters without tickets
	sem       semaphore
	hold      hold
}

func lookup(q *database.Queries, name string) (lockRecord, error) {
	var text, boot string
	_, err := q.Row("lookup", []any{name}, &text, &boot)
	f := fields(text)
	n := lockRecord{
		counter: f.number(), floor: f.number(), oldestUse: f.number(),
		queued: f.number() != 0, unqueued: f.number() != 0,
		sem: semaphore{capacity: int(f.number()), used: int(f.number())},
		hold: hold{
			kind: driver.Kind(f.number()), state: state(f.number()), token: f.number(),
			expires: f.number(), ttl: f.number(), client: f.text(), boot: boot,
		},
	}
	n.hold.owner = string(f) // last, because only an owner can contain a comma
	return n, err
}

// fields is the unread part of the result of lookup.sql.
type fields string

func (f *fields) text() string {
	first, rest, _ := strings.Cut(string(*f), ",")
	*f = fields(rest)
	return first
}

func (f *fields) number() int64 {
	n, _ := strconv.ParseInt(f.text(), 10, 64) // SQLite has formatted it
	return n
}
