package workloads

import (
	"context"
	"sync/atomic"
	"testing"

	"go.mongodb.org/mongo-driver/v2/event"
	mongooptions "go.mongodb.org/mongo-driver/v2/mongo/options"
	"go.mongodb.org/mongo-driver/v2/mongo/writeconcern"

	"github.com/holdfast-go/holdfast/bench/internal/contestants"
	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
	"github.com/holdfast-go/holdfast/store/mongostore"
	"github.com/holdfast-go/holdfast/store/mongostore/mongotest"
)

var mongoStore = Store{Name: "mongodb", Title: "MongoDB", start: func(tb testing.TB) deployment {
	s := mongotest.Start(tb, mongotest.Options{})
	version := s.Admin("buildInfo", 1, nil).Lookup("version").StringValue()
	return deployment{url: s.URL, version: "MongoDB " + version, rig: func(t *trial) writeRig { return mongoRig(t, s) }}
}}

func mongoRig(t *trial, s *mongotest.Server) writeRig {
	requests := new(atomic.Int64)
	monitor := &event.CommandMonitor{Started: func(context.Context, *event.CommandStartedEvent) { requests.Add(1) }}
	// A retryable write would also update the session's record.
	db := s.Client(t, mongooptions.Client().SetMonitor(monitor).SetWriteConcern(writeconcern.Majority()).SetRetryWrites(false)).Database(servertest.Name())
	client, err := mongostore.New(db, nil)
	t.check(err)
	bare, last := contestants.BareMongo{Locks: db.Collection("bare")}, ""
	return writeRig{client, func(holder string) {
		t.check(bare.Swap(t.ctx, "bare", last, holder))
		last = holder
	}, requests}
}
