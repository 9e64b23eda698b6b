//go:build soak && unix

package docs

import (
	"context"
	"crypto/rand"
	"errors"
	"testing"

	"go.mongodb.org/mongo-driver/v2/bson"
	"go.mongodb.org/mongo-driver/v2/event"
	"go.mongodb.org/mongo-driver/v2/mongo"
	"go.mongodb.org/mongo-driver/v2/mongo/options"

	"github.com/holdfast-go/holdfast/fence"
	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
	"github.com/holdfast-go/holdfast/store/mongostore/mongotest"
)

// This file runs the recipe for MongoDB in guides/fencing.md.

func addInterest(ctx context.Context, accounts *mongo.Collection, lease fence.Lease, id string) error {
	token := lease.Token()
	var account struct{ Balance, Fence int64 }
	err := accounts.FindOneAndUpdate(ctx, bson.M{"_id": id}, bson.M{"$max": bson.M{"fence": token}}).Decode(&account)
	if err != nil {
		return err
	}
	if account.Fence > token {
		return fence.ErrStale
	}
	update := bson.M{"$set": bson.M{"balance": account.Balance + account.Balance/100}}
	result, err := accounts.UpdateOne(ctx, bson.M{"_id": id, "fence": token}, update)
	if err == nil && result.MatchedCount == 0 {
		return fence.ErrStale
	}
	return err
}

func TestMongoRecipeRejectsAFormerHolder(t *testing.T) {
	ctx, server, name := t.Context(), mongotest.Shared(t), rand.Text()
	// holder returns a collection whose client calls beforeWrite between its read and its write.
	holder := func(beforeWrite func()) *mongo.Collection {
		monitor := &event.CommandMonitor{Started: func(_ context.Context, e *event.CommandStartedEvent) {
			if e.CommandName == "update" {
				beforeWrite()
			}
		}}
		return server.Client(t, options.Client().SetMonitor(monitor)).Database(name).Collection("accounts")
	}
	try := func(accounts *mongo.Collection, token int64, want error) {
		t.Helper()
		// A float64 cannot tell these tokens apart.
		if err := addInterest(ctx, accounts, fence.Token("a", 1<<60+token), "a"); !errors.Is(err, want) {
			t.Errorf("token %d: got %v, want %v", token, err, want)
		}
	}
	accounts := holder(func() {})
	_, err := accounts.InsertOne(ctx, bson.M{"_id": "a", "balance": 10000})
	servertest.Check(t, err)

	try(accounts, 2, nil)
	try(holder(func() { t.Error("a former holder has used what it read") }), 1, fence.ErrStale)
	try(holder(func() { try(accounts, 4, nil) }), 3, fence.ErrStale)
	try(holder(func() { try(accounts, 4, fence.ErrStale) }), 5, nil)

	var account struct{ Balance int64 }
	servertest.Check(t, accounts.FindOne(ctx, bson.M{"_id": "a"}).Decode(&account))
	if account.Balance != 10303 {
		t.Errorf("the balance is %d, want 10303 after three additions", account.Balance)
	}
}
