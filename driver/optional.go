package driver

import (
	"context"
	"os"
	"time"
)

// WaitTracker is a Store that is told for how long an owner without Request.Fair waits. Such an
// owner may have no ticket or lose it, and should still appear in Inspect and Tickets.
type WaitTracker interface {
	// BeginWait is called after the owner's first Busy. The engine calls end once, when the
	// owner has the lock or gives up. Neither may block, or affect who gets the lock.
	BeginWait(name, owner string) (end func())
}

// Lister is a Store whose list of all holds takes several requests, and can
// therefore be incomplete.
type Lister interface {
	// List is like Inspect with an empty name, but reports what it had to leave out. The
	// timeout limits each request, so that a long list does not fail. An error means
	// that there is no list at all.
	List(ctx context.Context, timeout time.Duration) (Listing, error)
}

// Listing is the result of List.
type Listing struct {
	Holdings []Holding // sorted by name
	Omitted  int       // number of holds whose names their clients did not register
	Failures []error   // one for each server whose locks could not be read; it names the server
}

// Inheritor is a Store that frees a client's holds when its process dies, and that
// lets a child process keep them after the parent has died.
type Inheritor interface {
	// Inherit returns open files. A process that inherits them keeps the client's holds
	// alive until it exits or the holds expire. The store retains ownership of the
	// files.
	Inherit() []*os.File
}

// Refiller is a Store with Profile.Blocks that can reserve further tokens for a held mutex. The
// engine then passes the hold to more of its callers before it releases it.
type Refiller interface {
	// Refill reserves between 1 and r.Block consecutive tokens, which exceed r.Floor and all
	// earlier tokens of the name. The last one becomes the hold's token. In the same atomic
	// step it checks that r.Owner holds the lock and is not revoked, and otherwise returns
	// ErrGone. It never creates or prolongs a hold, so a repeated request only wastes tokens.
	// The hold's token is then unknown, so Released.Token cannot confirm a repeated release.
	Refill(ctx context.Context, r Request) (first, last int64, err error)
}

// Leaver is a Store whose Try can be interrupted immediately. As long as such a store
// replies quickly, the engine calls Try in the caller's own goroutine.
type Leaver interface {
	// Leave interrupts the Try in flight for owner, if any. The caller of that Try has
	// canceled, and its ctx is already done. The engine later releases anything that it
	// may have acquired.
	Leave(owner string)
}

// Watcher is a Store that can wait for a lock without a goroutine for each waiter. The
// engine then calls Watch instead of Wait.
type Watcher interface {
	// Watch is like Wait, but returns at once. It calls wake when Wait would return, which
	// includes Close. It may call wake before it returns, more than once, and while it
	// holds a mutex, so wake must not block or call the store.
	//
	// The caller calls stop exactly once, before its next Try or Release for r.Owner,
	// whether or not wake was called.
	Watch(r Request, b *Busy, wake func()) (stop func())
}

// Sharder is implemented by a store whose servers derive tokens from different clocks. The
// engine then takes Request.Floor only from grants in the same shard. A floor from another
// server could put tokens ahead of their own server's clock, from which they continue after a
// loss of data.
type Sharder interface {
	// Shards returns the number of shards. The result never changes.
	Shards() int

	// Shard returns a number below Shards. The names of one shard are on the same server.
	Shard(name string) int
}

// Pacer is a Store whose concurrent requests wait for each other, as they do on one ordered
// connection. On a slow server, a burst of attempts would all time out, and delay the renewals.
//
// The engine then limits the calls of Try in flight, and sets Request.NotAfter when a call has its
// turn. It raises the limit while replies are prompt, and lowers it after timeouts. If Try returns
// ErrUnavailable without ErrTemporary before its context is done, and no other call in flight gets
// a reply, the attempts that wait for their turn fail with that error too.
type Pacer interface {
	// Pace is called once, before any request. The store calls set with the limit that a burst
	// should start from, which must keep a fast server busy at its distance. It may do so at once,
	// and again whenever it knows better. There is no limit before the first call. Set does not block
	// or call the store.
	Pace(set func(attempts int))
}

// Connections is the use of a server's limit for connections. It is zero if that is unknown.
type Connections struct {
	Used, Limit int // of the limit that has the fewest left, such as the server's or the account's
	PerHolder   int // how many a client keeps while it holds a lock; it may open all but one later
}

// ConnectionCounter is a Store that can tell cheaply how many more clients its server accepts.
type ConnectionCounter interface {
	// Connections counts the connections of all the server's users. The caller is about to start
	// other clients, so a store that finds few left should use as few as it can.
	Connections(ctx context.Context) (Connections, error)
}
