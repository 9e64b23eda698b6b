package s3store_test

import (
	"context"
	"log"

	"github.com/aws/aws-sdk-go-v2/config"

	"github.com/holdfast-go/holdfast/store/s3store"
)

func ExampleNew() {
	ctx := context.Background()
	cfg, err := config.LoadDefaultConfig(ctx)
	if err != nil {
		log.Fatal(err)
	}
	locks, err := s3store.New(cfg, "my-bucket", &s3store.Options{Prefix: "holdfast"})
	if err != nil {
		log.Fatal(err)
	}
	defer locks.Close(ctx)
}
