package view

import (
	"net/url"
	"slices"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/console/internal/snapshot"
	"github.com/holdfast-go/holdfast/internal/jobrequest"
	"github.com/holdfast-go/holdfast/internal/output/listing"
	"github.com/holdfast-go/holdfast/internal/output/shardgroup"
)

// A List is the content of the template "list".
type List struct {
	Query     snapshot.Query
	SearchErr error
	Locks     []*snapshot.Lock // those on this page
	Pager     Pager

	MayMissLocks bool // the store lists neither the newest locks nor those of other libraries
}

// NewList returns the given page of the results of a search, or else the last page.
func NewList(q snapshot.Query, found []*snapshot.Lock, searchErr error, page int) List {
	l := List{Query: q, SearchErr: searchErr}
	l.Locks, l.Pager = paginate(found, page, "lock", q.Values())
	return l
}

// Kinds returns the choices of the filter by kind.
func (List) Kinds() []string { return listing.Kinds }

// States returns the choices of the filter by state.
func (List) States() []snapshot.State { return snapshot.States }

// A Column is a heading of the list, with the link that sorts by it.
type Column struct {
	Key, Title, URL string
	Order           string // the value of aria-sort, or empty
}

// Columns returns the headings of the list.
func (l List) Columns() []Column {
	columns := []Column{
		{Key: "name", Title: "Lock"},
		{Key: "kind", Title: "Kind"},
		{Key: "holder", Title: "Holder"},
		{Key: "age", Title: "Held for"},
		{Key: "left", Title: "Time left"},
		{Key: "waiters", Title: "Waiters"},
	}
	for i := range columns {
		c := &columns[i]
		// The oldest and the most contended locks are the interesting ones.
		next := l.Query
		next.Sort, next.Descending = c.Key, c.Key == "age" || c.Key == "waiters"
		if c.Key == l.Query.Sort {
			next.Descending, c.Order = !l.Query.Descending, "ascending"
			if l.Query.Descending {
				c.Order = "descending"
			}
		}
		c.URL = "./?" + next.Values().Encode()
	}
	return columns
}

// maxRows limits the tables that have no pager.
const maxRows = 200

// A Lock is the content of the template "lock".
type Lock struct {
	*snapshot.Detail
	Change
	Request snapshot.Result[*jobrequest.Request] // empty without AllowRun

	AllowRevoke, AllowRun bool
}

// ShownHolds returns the holds that fit on the page.
func (l Lock) ShownHolds() []holdfast.Holder { return l.Holds[:min(len(l.Holds), maxRows)] }

// RevokedInSilence reports whether a revocation has left a silent holder its hold.
func (l Lock) RevokedInSilence() bool {
	return slices.ContainsFunc(l.Holds, func(h holdfast.Holder) bool { return h.Revoked && !h.SilentSince.IsZero() })
}

// ShownWorkers returns the workers of a group that fit on the page.
func (l Lock) ShownWorkers() []shardgroup.Worker {
	return l.Group.Workers[:min(len(l.Group.Workers), maxRows)]
}

// ShownQueue returns the waiters that fit on the page.
func (l Lock) ShownQueue() []holdfast.Waiter { return l.Queue[:min(len(l.Queue), maxRows)] }

// A Client is the content of the template "client".
type Client struct {
	*snapshot.Client
	ShownHolds  []snapshot.ClientHold
	Pager       Pager
	AllowRevoke bool
}

// NewClient returns c with the given page of its holds.
func NewClient(c *snapshot.Client, page int, allowRevoke bool) Client {
	holds, pager := paginate(c.Holds, page, "hold", url.Values{"id": {c.Owner}})
	return Client{c, holds, pager, allowRevoke}
}

// ShownWaits returns the waits that fit on the page.
func (c Client) ShownWaits() []snapshot.ClientWait { return c.Waits[:min(len(c.Waits), maxRows)] }

// Deadlocks is the content of the template "deadlocks".
type Deadlocks struct{ AllowRevoke bool }

// A Revoke is the content of the template "revoke".
type Revoke struct {
	Lock *snapshot.Lock
	Hold holdfast.Holder
}

// A Login is the content of the template "login".
type Login struct {
	Next   string // the page to show afterwards
	Failed bool
}

// A Message is the content of the template "message".
type Message struct {
	Err  error
	Lock string // the name of the lock to link to, if any
}
