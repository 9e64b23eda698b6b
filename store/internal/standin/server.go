package standin

import (
	"context"
	"time"

	"github.com/holdfast-go/holdfast/driver"
)

const (
	// Prolongation is the time from a call of Server.Prolong to the end of the pause.
	Prolongation = 2 * time.Second
	// MaxPause limits a prolonged pause.
	MaxPause = 10 * time.Second
)

// A Life is the time in which a server has kept its data. The zero Life is an unknown one.
type Life struct {
	ID      string
	Channel string // on which other clients call the holders, if the server has one
}

// A Status is what a server says about its life.
type Status struct {
	Life
	Opens time.Time // the life has granted nothing before; it is in the future during the pause
}

// A Watch is a request for the life of a server.
type Watch struct {
	Name   string // of a lock on that server
	Force  bool   // a recent reply to another request does not suffice
	Beside bool   // an earlier watch is overdue, and its connection may be dead
}

// A StandIn is the request for a hold that replaces a lost one. Floor is the token of that hold.
type StandIn struct {
	driver.Request
	Lost string // the owner ID of that hold
}

// A Server is one place at which a store keeps locks. Values must be comparable.
type Server interface {
	// Watch returns the present life. It limits its own time.
	Watch(ctx context.Context, w Watch) (Status, error)

	// Patience returns the time after which a watch is overdue.
	Patience() time.Duration

	// Prolong makes a pause that has not ended last for Prolongation, within MaxPause of its start.
	Prolong(ctx context.Context, name string) (Status, error)

	// Renew is that of driver.Store.
	Renew(ctx context.Context, holds []driver.Hold, done func(int, driver.Validity, error))

	// Place requests stand-ins in the life l, regardless of the pause and of waiters. It calls done once
	// for each, possibly at the same time: with nil if the server has answered, whether or not there was room.
	Place(ctx context.Context, l Life, standIns []StandIn, done func(int, error))
}
