package mongostore

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"time"

	"go.mongodb.org/mongo-driver/v2/bson"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/lockerr"
	"github.com/holdfast-go/holdfast/store/kvstore"
	"github.com/holdfast-go/holdfast/store/mongostore/internal/conn"
)

// soleMemberTrust is how long the only member of a replica set counts as that. New members must
// copy its data, and by default miss it for this long, before they elect another primary.
const soleMemberTrust = 10 * time.Second

// A deployment says whether a server can be deposed.
type deployment struct {
	standalone, soleMember bool
	asked                  time.Time // on the wall clock, which counts suspended time
}

// hello is a server's description of itself.
type hello struct {
	LocalTime                 time.Time `bson:"localTime"`
	Writable                  bool      `bson:"isWritablePrimary"`
	Msg                       string
	Hosts, Passives, Arbiters []string
	LastWrite                 struct {
		Own          struct{ TS bson.Timestamp } `bson:"opTime"`
		Majority     struct{ TS bson.Timestamp } `bson:"majorityOpTime"`
		MajorityDate time.Time                   `bson:"majorityWriteDate"` // in whole seconds
	} `bson:"lastWrite"`
}

func (h hello) isRouter() bool { return h.Msg == "isdbgrid" }
func (h hello) members() int   { return len(h.Hosts) + len(h.Passives) }

func (b *backend) hello(ctx context.Context) (h hello, err error) {
	reply, err := b.client.Read(ctx, bson.D{{Key: "hello", Value: 1}})
	if err == nil {
		err = bson.Unmarshal(reply, &h)
	}
	return h, err
}

func (b *backend) describe(ctx context.Context) (*deployment, error) {
	if d := b.deployment.Load(); d != nil && (!d.soleMember || time.Since(d.asked).Abs() < soleMemberTrust) {
		return d, nil
	}
	if b.deployment.Load() != nil && lockerr.IsPatient(ctx) {
		return new(deployment), nil // A slow server leaves a renewal no time to ask, and this is always safe.
	}
	d := &deployment{asked: time.Now().Round(0)}
	h, err := b.hello(ctx)
	if err == nil && h.Writable {
		d.standalone, d.soleMember = h.members() == 0 && !h.isRouter(), h.members() == 1
		b.deployment.Store(d)
	}
	return d, err
}

// aggregate reads linearizably. A "local" read can show a write that a failover will undo, and
// a "majority" read from a deposed primary misses its successor's writes. A single server has no
// successor, and would refuse the level "linearizable" or take 100 ms for it.
func (b *backend) aggregate(ctx context.Context, pipeline bson.A) (bson.Raw, error) {
	for again := true; ; again = false {
		d, err := b.describe(ctx)
		if err != nil {
			return nil, err
		}
		level := "linearizable"
		if d.standalone || d.soleMember {
			level = "majority"
		}
		explain := b.watchMajority(ctx)
		reply, err := b.client.Read(ctx, b.command("aggregate", bson.M{"pipeline": pipeline, "cursor": bson.M{}, "readConcern": bson.M{"level": level}}))
		switch err = explain(err); {
		case again && (conn.Code(err) == conn.NotAReplicaSet || d.standalone && !reply.Lookup("operationTime").IsZero()):
			b.deployment.Store(nil) // The server has left or joined a replica set.
		case err == nil && d.standalone:
			return reply, b.awaitJournal(ctx)
		default:
			return reply, err
		}
	}
}

// write runs a command, and waits until a majority has its effect on disk. A standalone server of
// MongoDB 8.0 confirms a "majority" write before that, even with j, so it is asked for one member.
func (b *backend) write(ctx context.Context, cmd bson.D) (reply bson.Raw, err error) {
	d := b.deployment.Load()
	if d == nil {
		if d, err = b.describe(ctx); err != nil {
			return nil, err
		}
	}
	var w any = "majority"
	if d.standalone {
		w = 1
	}
	reply, err = b.client.Write(ctx, cmd, w)
	if err == nil && d.standalone && !reply.Lookup("operationTime").IsZero() {
		b.deployment.Store(nil)
		return nil, fmt.Errorf("%w: the server has joined a replica set", driver.ErrUnknown)
	}
	return reply, err
}

// awaitJournal keeps a read from confirming a write of ours that a crash can still undo. A
// standalone server shows a write before it is on disk, and only another write waits for that.
func (b *backend) awaitJournal(ctx context.Context) error {
	if at := b.lostReply.Load(); at == nil || time.Since(*at) > time.Minute+b.client.Config.Timeout {
		return nil
	}
	if err := b.Delete(ctx, kvstore.Item{Version: rand.Text()}); !errors.Is(err, kvstore.ErrConflict) {
		return err
	}
	return nil
}
