// Package token has the validation and the errors that all guards share.
package token

import (
	"errors"
	"fmt"
	"strconv"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/epoch"
	"github.com/holdfast-go/holdfast/internal/lockerr"
)

// ErrStale is fence.ErrStale.
var ErrStale = errors.New("stale fencing token")

// Lease has the methods of fence.Lease.
type Lease interface {
	Name() string
	Token() int64
}

type fixed struct {
	name  string
	token int64
	err   error // reported by Validate
}

func (f fixed) Name() string { return f.name }
func (f fixed) Token() int64 { return f.token }

// raised is a live lease with an epoch.
type raised struct {
	fixed
	origin Lease
}

// Origin returns the live lease that WithEpoch has made l from, and otherwise l.
func Origin(l Lease) Lease {
	if r, ok := l.(raised); ok {
		return Origin(r.origin)
	}
	return l
}

// New returns a Lease with the given name and token.
func New(name string, token int64) Lease { return fixed{name: name, token: token} }

// WithEpoch puts the epoch n in the high bits of the token. If it cannot, the result is invalid.
func WithEpoch(l Lease, n uint8) Lease {
	if err := Validate(l); err != nil {
		return fixed{err: err}
	}
	if epoch.Of(l.Token()) != 0 {
		return fixed{err: lockerr.Invalid("fencing token %d already has an epoch; call WithEpoch once, and not at all if the client or its URL sets the epoch", l.Token())}
	}
	result := fixed{name: l.Name(), token: epoch.Add(l.Token(), n)}
	if _, ok := Origin(l).(live); !ok {
		return result
	}
	return raised{result, l}
}

// Validate checks that l has a lock name and a positive token.
func Validate(l Lease) error {
	if f, ok := l.(fixed); ok && f.err != nil {
		return f.err
	}
	if l == nil || l.Token() <= 0 {
		return lockerr.Invalid("the lease has no positive fencing token; acquire the lock first")
	}
	if err := driver.CheckName(l.Name()); err != nil {
		return lockerr.Invalid("lock %v", err)
	}
	return nil
}

// Parse parses the token in the variable or header that source names.
func Parse(source, text string) (int64, error) {
	n, err := strconv.ParseInt(text, 10, 64)
	if err != nil || n <= 0 {
		return 0, lockerr.Invalid("%s is not a fencing token; use a positive decimal number below 2^63", source)
	}
	return n, nil
}

const acquireAgain = "acquire the lock again. If new leases are stale too, raise the epoch after a change of store"

// Compare returns the result of Stale if the token of l is below newest, and otherwise nil.
func Compare(l Lease, newest int64) error {
	if l.Token() < newest {
		return Stale(l, newest)
	}
	return nil
}

// Stale returns the error for l from a guard that has seen newest.
func Stale(l Lease, newest int64) error {
	remedy := acquireAgain
	if n := epoch.Of(newest); n > epoch.Of(l.Token()) {
		remedy = fmt.Sprintf("other clients have moved to epoch %d, so use their store's URL", n)
	}
	return fmt.Errorf("%w %d for lock %q: the resource has seen %d; %s", ErrStale, l.Token(), l.Name(), newest, remedy)
}

// Rejected is like Stale for HTTP clients, which are not told the current token.
func Rejected(l Lease) error {
	return fmt.Errorf("%w %d for lock %q; %s", ErrStale, l.Token(), l.Name(), acquireAgain)
}
