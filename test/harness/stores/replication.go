package stores

import (
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
)

// A Replication is a primary with asynchronous replicas that have caught up.
type Replication struct {
	Primary      Server
	Stop         func()                 // keeps further writes from the replicas
	LacksHolder  func(name string) bool // the name is held on the primary only
	Promote      func() Server
	StillPrimary func() bool

	catchUp func(testing.TB)
}

type sqlReplica interface {
	Server
	CatchUp(testing.TB)
	Promote(testing.TB)
}

func sqlReplication(tb testing.TB, d Deployment, replica sqlReplica, link *servertest.Link) Replication {
	primary, lazy := d.Servers[0], &holdfast.Options{NoPing: true}
	held := func(s Server, name string) bool {
		holders, err := d.At(tb, s).Client(tb, lazy).HoldersOf(tb.Context(), name)
		servertest.Check(tb, err)
		return len(holders) > 0
	}
	return Replication{
		Primary:      primary,
		Stop:         func() { link.DropReplies() },
		LacksHolder:  func(name string) bool { return held(primary, name) && !held(replica, name) },
		Promote:      func() Server { replica.Promote(tb); return replica },
		StillPrimary: func() bool { return d.Client(tb, lazy).Ping(tb.Context()) == nil },
		catchUp:      replica.CatchUp,
	}
}

// sqlSwitchover promotes one of two replicas and gives it the primary's address. Before that,
// retire ends the primary's writes and lets the replica receive them all.
func sqlSwitchover(retire func(testing.TB, Deployment, Replication)) func(testing.TB, Store) Trial {
	return func(tb testing.TB, s Store) Trial {
		d := s.StartWith(tb, production)
		d.Replicate()
		r, address := d.Replicate(), servertest.NewLink(tb, d.Servers[0].Addr())
		return Trial{Deployment: d.Via(address.Addr()), Inject: func() {
			retire(tb, d, r)
			address.Redirect(r.Promote().Addr())
		}}
	}
}

// sqlFailover moves the primary's address to a replica. Without stopWrites, it is unplanned.
func sqlFailover(stopWrites func(tb testing.TB, d Deployment, address *servertest.Link)) func(testing.TB, Store) Trial {
	return func(tb testing.TB, s Store) Trial {
		d := s.StartWith(tb, replicated)
		r, address := d.Replicate(), servertest.NewLink(tb, d.Servers[0].Addr())
		return Trial{Deployment: d.Via(address.Addr()), Loses: stopWrites == nil, Inject: func() {
			if stopWrites != nil {
				stopWrites(tb, d, address)
				time.Sleep(time.Second)
				r.catchUp(tb)
			} else {
				r.Stop()
				time.Sleep(time.Second)
				r.Primary.Kill()
				time.Sleep(shortOutage)
			}
			address.Redirect(r.Promote().Addr())
			address.Accept()
		}}
	}
}
