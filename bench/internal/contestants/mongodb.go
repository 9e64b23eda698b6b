package contestants

import (
	"context"
	"crypto/rand"

	"go.mongodb.org/mongo-driver/v2/bson"
	"go.mongodb.org/mongo-driver/v2/mongo"
	mongooptions "go.mongodb.org/mongo-driver/v2/mongo/options"
	"go.mongodb.org/mongo-driver/v2/mongo/writeconcern"

	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
)

// BareMongo locks and unlocks with one durable conditional write each. It has no expiry and no token.
type BareMongo struct{ Locks *mongo.Collection }

func openBareMongo(_ context.Context, s Settings) (Locker, error) {
	client, err := mongo.Connect(mongooptions.Client().ApplyURI(s.URL).SetWriteConcern(writeconcern.Majority()).SetRetryWrites(false))
	if err != nil {
		return nil, err
	}
	return BareMongo{client.Database(servertest.Name()).Collection("bare")}, nil
}

func (b BareMongo) Lock(ctx context.Context, name string) (func() error, error) {
	holder := rand.Text()
	return func() error { return b.Swap(ctx, name, holder, "") }, b.Swap(ctx, name, "", holder)
}

// Swap is an upsert, so it fails if the condition does not hold.
func (b BareMongo) Swap(ctx context.Context, name, from, to string) error {
	_, err := b.Locks.UpdateOne(ctx, bson.M{"_id": name, "holder": from}, bson.M{"$set": bson.M{"holder": to}}, mongooptions.UpdateOne().SetUpsert(true))
	return err
}

func (b BareMongo) Close() error { return b.Locks.Database().Client().Disconnect(context.Background()) }
