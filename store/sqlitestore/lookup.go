package sqlitestore

import (
	"strconv"
	"strings"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/store/sqlitestore/internal/database"
)

// lockRecord is the stored state of one lock name.
type lockRecord struct {
	floor       int64 // no name has had a greater token
	hasCounters bool  // the table names has rows; see token.go
	queued      bool  // there are tickets
	sem         semaphore
	hold        hold
}

func lookup(q *database.Queries, name string) (lockRecord, error) {
	var text, boot string
	_, err := q.Row("lookup", []any{name}, &text, &boot)
	f := fields(text)
	counter := f.number() // the highest
	n := lockRecord{
		floor: max(f.number(), counter), hasCounters: counter != 0, queued: f.number() != 0,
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
