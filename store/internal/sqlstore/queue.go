package sqlstore

import (
	"context"
	"time"

	"github.com/holdfast-go/holdfast/driver"
)

// A Queue runs the statements for the table of tickets, without which only plain mutexes work.
// Check ignores that table, and these methods return ErrNoTable if it is missing. A slice
// has 1 to MaxBatch elements. Writes need not be durable.
//
// A ticket waits if it has not expired, and its owner neither has a shared hold nor is that of
// the lock's row. A holder's ticket therefore holds back nobody.
type Queue interface {
	// CreateQueue creates the table, and those of shared holds and values. Many processes
	// may call it at once.
	CreateQueue(ctx context.Context) error

	// Stand writes distinct tickets as Place.Write says, and sets the results. It may record that
	// the client waits for the holder, but must not wait for the lock's row.
	Stand(ctx context.Context, client string, places []*Place) error

	// Refresh sets the expiry of the tickets that exist, and returns their number.
	Refresh(ctx context.Context, ids []int64, ttl time.Duration) (found int, err error)

	// Leave deletes each Op.Ticket, and calls the tickets whose turn has come if it can.
	Leave(ctx context.Context, ops []*Op) error

	// ListTickets returns the first driver.MaxTickets waiting tickets of name, in order
	// of arrival. It needs to set only Owner, Kind, Permits, Age and Client.
	ListTickets(ctx context.Context, name string) ([]Ticket, error)

	// CountTickets counts the waiting tickets of name, or of each name if it is empty.
	CountTickets(ctx context.Context, name string) (map[string]int, error)
}

// A Ticket is an owner's place in the queue of a lock.
type Ticket struct {
	ID    int64
	Name  string
	Owner string
	Kind  driver.Kind
	Left  time.Duration // until the expiry, by the server's clock

	Permits, Capacity int // 0 unless Kind is Permit

	// Stand does not store these.
	Arrival int64         // positive, and greater than that of earlier tickets
	Age     time.Duration // since the owner began to wait
	Client  string        // as passed to Stand
}

// ParseKind returns the kind of a stored ticket. One of a later release counts as a mutex.
func ParseKind(s string) driver.Kind {
	for _, k := range []driver.Kind{driver.Read, driver.Write, driver.Permit} {
		if s == k.String() {
			return k
		}
	}
	return driver.Mutex
}

// A Write is what Stand does to a ticket. One that exists, even if it has expired, keeps its place.
type Write int

// The writes.
const (
	ReadOnly Write = iota
	Refresh        // sets the expiry if the ticket exists
	Insert         // also appends it if not
)

// A Place is where a ticket stands in its line. One that does not exist stands at the end.
type Place struct {
	Ticket // Stand sets Arrival, which is 0 if the ticket does not exist
	Write  Write
	Fair   bool // the request cannot do without the table
	Behind bool // the earlier tickets need not be read
	Brief  bool // the ticket is an exclusive one that was stored, and shared holds may be ignored

	Row    Row  // as from Poll, without Name; zero if there is none
	Holder Row  // Owner and Left of the last reader, or of the permits that expire first
	Holds  bool // the ticket's owner has a shared hold

	// These describe the earlier tickets that wait, or at least the first MaxAhead of them. For a
	// reader they omit other readers.
	Ahead   int
	Claimed int  // their permits
	First   Row  // Owner of any, and Left of the one that expires first
	Chained bool // each will call the next when it leaves
}

// Busy returns the reply to a request that must wait.
func (p *Place) Busy() *driver.Busy {
	row := p.Row
	b := &driver.Busy{Owner: row.Owner, Kind: row.Kind(), Left: row.Left, Resting: row.State == Resting}
	if !row.Live() {
		b = &driver.Busy{Owner: p.First.Owner, Kind: p.Kind, Left: p.First.Left, Reserved: true}
	}
	if row.Token > 0 && row.Left > -Retention/2 { // The cleanup cannot delete the row soon; see package erasure.
		b.Seen = row.Token
	}
	if row.Live() && row.State == Shared && p.Holder.Owner != "" {
		b.Owner, b.Left = p.Holder.Owner, max(min(row.Left, p.Holder.Left), 1)
	}
	return b
}

// A Listener is a Backend that can be notified. It has at most one listener at a time.
type Listener interface {
	// Listen returns once notifications arrive, and they go on after ctx is done. It returns
	// errors.ErrUnsupported if they would not arrive.
	Listen(ctx context.Context, to Notices) error

	// Unlisten ends the notifications, even if it fails. So does Close.
	Unlisten(ctx context.Context) error
}

// Notices receives notifications. Its functions must not block.
type Notices struct {
	Released func(Digest)                  // a Watched row
	Written  func(d Digest, version int64) // an applied Put
	Called   func(ticket, token int64)     // the token is 0 unless the lock has room for the ticket
	Ended    func()                        // the listener's connection has been closed
}
