package mongostore_test

import (
	"context"
	"fmt"
	"log"

	"go.mongodb.org/mongo-driver/v2/mongo"
	"go.mongodb.org/mongo-driver/v2/mongo/options"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/store/mongostore"
)

func ExampleNew() {
	ctx := context.Background()
	client, err := mongo.Connect(options.Client().ApplyURI("mongodb://db.example"))
	if err != nil {
		log.Fatal(err)
	}
	defer client.Disconnect(ctx)
	locks, err := mongostore.New(client.Database("shop"), nil)
	if err != nil {
		log.Fatal(err)
	}
	defer locks.Close(ctx)
	err = locks.Do(ctx, "report", func(ctx context.Context, lease *holdfast.Lease) error {
		fmt.Println("token", lease.Token())
		return ctx.Err() // ctx ends if the lock is lost
	})
	if err != nil {
		log.Print(err)
	}
}
