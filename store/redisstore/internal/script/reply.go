package script

import (
	"fmt"
	"time"

	"github.com/holdfast-go/holdfast/driver"
)

// A Reply decodes the fields of a script's result. Reading a field that is missing or
// has the wrong type returns the zero value and makes Err fail.
type Reply struct {
	fields    []any
	scalar    any // replaces fields if isScalar is set
	isScalar  bool
	malformed bool

	Time      int64 // the server's time in microseconds for an acquire or a proposal
	Resent    bool  // go-redis sent the request more than once
	Importing bool  // the reply is from a cluster node that is still importing the slot
}

// NewReply wraps a script's result. A scalar result becomes a single field.
func NewReply(result any) *Reply {
	r := new(Reply)
	var isTable bool
	if r.fields, isTable = result.([]any); !isTable {
		r.scalar, r.isScalar = result, true
	}
	return r
}

// all returns the fields. A Reply has no pointer into itself, so that it can stay on the stack.
func (r *Reply) all() []any {
	if r.isScalar {
		return []any{r.scalar}
	}
	return r.fields
}

// Len returns the number of fields.
func (r *Reply) Len() int { return len(r.all()) }

// From returns the fields from index i on. Errors in them do not affect r.
func (r *Reply) From(i int) Reply { return Reply{fields: r.all()[min(i, r.Len()):]} }

// Descend makes field i the whole result.
func (r *Reply) Descend(i int) {
	inner := NewReply(r.Field(i))
	r.fields, r.scalar, r.isScalar = inner.fields, inner.scalar, inner.isScalar
}

// Field returns field i.
func (r *Reply) Field(i int) any {
	if i >= r.Len() {
		r.malformed = true
		return nil
	}
	return r.all()[i]
}

// Text returns field i, which must be a string.
func (r *Reply) Text(i int) string {
	s, ok := r.Field(i).(string)
	r.malformed = r.malformed || !ok
	return s
}

// Int returns field i, which must be an integer.
func (r *Reply) Int(i int) int64 {
	n, ok := r.Field(i).(int64)
	r.malformed = r.malformed || !ok
	return n
}

// OptionalInt is like Int, but accepts a missing field.
func (r *Reply) OptionalInt(i int) int64 {
	if i >= r.Len() {
		return 0
	}
	return r.Int(i)
}

// Err returns an error if a field could not be read.
func (r *Reply) Err() error {
	if r.malformed {
		return r.Unexpected()
	}
	return nil
}

// Unexpected returns the error for a reply that the script cannot have produced.
// The outcome of such a request is unknown.
func (r *Reply) Unexpected() error {
	return fmt.Errorf("%w: unexpected reply from the server: %v", driver.ErrUnknown, r.all())
}

// Millis converts d to milliseconds, rounding up.
func Millis(d time.Duration) int64 {
	return int64((d + time.Millisecond - 1) / time.Millisecond)
}

// TTL converts the result of PTTL to a duration. It returns -1 for a key without a TTL.
func TTL(pttl int64) time.Duration {
	if pttl < 0 {
		return -1
	}
	return time.Duration(pttl) * time.Millisecond
}
