package main

import (
	"context"
	"crypto/rand"
	"sync/atomic"
	"testing"

	"go.mongodb.org/mongo-driver/v2/bson"
	"go.mongodb.org/mongo-driver/v2/event"
	"go.mongodb.org/mongo-driver/v2/mongo"
	mongooptions "go.mongodb.org/mongo-driver/v2/mongo/options"
	"go.mongodb.org/mongo-driver/v2/mongo/writeconcern"

	"github.com/holdfast-go/holdfast/store/mongostore"
	"github.com/holdfast-go/holdfast/test/testutil/mongotest"
	"github.com/holdfast-go/holdfast/test/testutil/servertest"
)

var mongoStore = store{name: "mongodb", title: "MongoDB", start: func(tb testing.TB) deployment {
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
	bare, last := bareMongo{db.Collection("bare")}, ""
	return writeRig{client, func(holder string) {
		t.check(bare.swap(t.ctx, "bare", last, holder))
		last = holder
	}, requests}
}

// bareMongo locks and unlocks with one durable conditional write each. It has no expiry and no token.
type bareMongo struct{ locks *mongo.Collection }

func openBareMongo(_ context.Context, s settings) (locker, error) {
	client, err := mongo.Connect(mongooptions.Client().ApplyURI(s.URL).SetWriteConcern(writeconcern.Majority()).SetRetryWrites(false))
	if err != nil {
		return nil, err
	}
	return bareMongo{client.Database(servertest.Name()).Collection("bare")}, nil
}

func (b bareMongo) Lock(ctx context.Context, name string) (func() error, error) {
	holder := rand.Text()
	return func() error { return b.swap(ctx, name, holder, "") }, b.swap(ctx, name, "", holder)
}

// swap is an upsert, so it fails if the condition does not hold.
func (b bareMongo) swap(ctx context.Context, name, from, to string) error {
	_, err := b.locks.UpdateOne(ctx, bson.M{"_id": name, "holder": from}, bson.M{"$set": bson.M{"holder": to}}, mongooptions.UpdateOne().SetUpsert(true))
	return err
}

func (b bareMongo) Close() error { return b.locks.Database().Client().Disconnect(context.Background()) }
