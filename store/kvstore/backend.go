package kvstore

import (
	"context"
	"errors"
	"time"

	"github.com/holdfast-go/holdfast/driver"
)

// A Backend is a server with a consistent read and a conditional write. Its methods must be
// safe for concurrent use, and must return when their context is done. The contexts from
// Ping and Diagnose may have no deadline, so a request also needs a time limit of its own.
//
// Each error other than [ErrConflict] wraps one of these errors of package driver, and
// says what the user can do about it:
//   - ErrUnavailable: the request was never sent.
//   - ErrRefused: the server rejected it. Wrap ErrTemporary too if that may pass, as throttling does.
//   - ErrKind: the key holds something that the backend did not write.
//   - ErrUnknown: a write may have been applied, or may still be. Any other error counts as this one.
//
// A backend may also implement [Watcher], [Pinger], [Doctor], and the method Close of driver.Store.
type Backend interface {
	// Info describes the backend. The result never changes.
	Info() Info

	// Key returns the key of a name's record. Different arguments need different keys. A name
	// has up to 1,024 bytes of UTF-8, so the key may have to be a hash of it.
	Key(space Space, name string) string

	// Get returns the key's item, including the effect of every write that has returned. If
	// there is none, it returns an Item with only Key and Now.
	Get(ctx context.Context, key string) (Item, error)

	// Put atomically and durably replaces w.Old, and returns the item that it wrote, as Get
	// would. It returns ErrConflict unless the key still has the version of w.Old, or is still
	// absent. It need not retry, but sending the same conditional write again does no harm.
	Put(ctx context.Context, w Write) (Item, error)

	// Delete removes an item, or returns ErrConflict if the key has another version. It may
	// return either result for an absent key. A backend that cannot check the version must
	// return errors.ErrUnsupported. Its idle records then stay.
	Delete(ctx context.Context, old Item) error

	// List returns up to a few hundred items of a space, in any order. The cursor is empty or
	// the Next of the previous page. Objects that are not records may be left out.
	List(ctx context.Context, space Space, cursor string) (Page, error)
}

// A Watcher is a Backend that can report changes. Without one, waiters poll.
type Watcher interface {
	// Watch calls changed with the key's present item, if there is one, and then with each
	// later one, in order. The items need no Now, and a deletion is an item without Version.
	// Watch returns when ctx is done or the stream ends. Waiters then poll until the next call,
	// which is a minute later if the error is driver.ErrRefused without driver.ErrTemporary.
	Watch(ctx context.Context, key string, changed func(Item)) error
}

// ErrConflict means that the condition of a write did not hold.
var ErrConflict = errors.New("another client changed the record")

// A Space is a set of records with its own names.
type Space string

// Each name has up to one record in each space.
const (
	Locks  Space = "locks"  // the latest token, the holds and the tickets
	Values Space = "values" // the state of an election, a job or a latch
)

// Info describes a backend.
type Info struct {
	Name  string // used in messages, such as "s3"
	Place string // as in driver.Profile

	// Resolution is the most by which Item.Now is behind the server's clock: a second for
	// the Date header of HTTP. It defaults to a millisecond.
	Resolution time.Duration

	// AbsentLag is how much further Item.Now may be behind if the key is absent.
	AbsentLag time.Duration

	// RoundsUp means that the server's clock may be ahead of the true time by up to Resolution.
	RoundsUp bool

	// PingKey is read to check the connection and the clock. It need not exist, and defaults to
	// the key of the lock "holdfast-ping".
	PingKey string

	// Weak lists weaknesses other than ClockStep, LateDuplicates and TokenNeedsClock, which
	// every backend has.
	Weak []driver.Weakness
}

// An Item is the content of a key at one time. Nobody may change it after it is returned.
type Item struct {
	Key  string
	Data []byte // the record; nil if the key is absent, or only another library has used it

	// Version is empty if the key is absent. A key must never have the same version twice, even
	// after a deletion. A hash of Data will do, because each record has a random part.
	Version string

	// Now is a time that the server's clock showed during the call. Put may leave it zero,
	// which costs a read now and then.
	Now time.Time

	Modified time.Time // the server's time of the last write; optional, and saves reads of a Partial page
	Foreign  *Foreign  // nil unless another library holds the lock
	Private  any       // for the backend, which gets it back in Put and Delete
}

// A Write is a conditional write.
type Write struct {
	Old   Item // from Get, Put or Watch
	Space Space
	Name  string
	Data  []byte // a JSON object of at most MaxRecordBytes

	// Cached means that Old was not read just before. If the server would accept the write although
	// the key has been deleted since, the backend must read the key first.
	Cached bool

	// These fields are for a backend that shares its locks with another library. If KeepForeign
	// is set, it must leave the hold Old.Foreign as it is. Otherwise it must show Holder to that
	// library in the same write, or a free lock if Holder is nil.
	KeepForeign bool
	Holder      *Holder
}

// A Page is a part of a listing.
type Page struct {
	Items   []Item    // they need no Now
	Now     time.Time // as in Item
	Partial bool      // the items lack Data, so the store reads those that it needs
	Next    string    // empty on the last page
}

// Foreign is the hold of another library. It ends when its Stamp has stayed the same for TTL.
type Foreign struct {
	Owner   string // shown to operators, so it must not be secret
	Stamp   string // changes with each renewal, and with no write of Holdfast's
	TTL     time.Duration
	Renewed time.Time // on the holder's clock, and so only a hint that it may be dead
}

// Holder stands for all of Holdfast's holds of a lock.
type Holder struct {
	Label string        // names the oldest hold to people; it is not secret
	Token int64         // of the oldest hold
	Since time.Time     // when that hold was granted, on the server's clock
	Now   time.Time     // an estimate of the server's clock
	Left  time.Duration // the other library must stay out for this long after the write
}
