package redisfence_test

import (
	"context"
	"log"

	"github.com/redis/go-redis/v9"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/fence/redisfence"
)

var (
	locks *holdfast.Client // on any store
	rdb   *redis.Client
)

func Example() {
	ctx := context.Background()
	err := locks.Do(ctx, "account:7", func(ctx context.Context, lease *holdfast.Lease) error {
		balance, err := redisfence.Do(ctx, rdb, lease, "GET", "balance:7").Int64()
		if err != nil {
			return err
		}
		return redisfence.Do(ctx, rdb, lease, "SET", "balance:7", balance+balance/100).Err()
	})
	if err != nil {
		log.Fatal(err)
	}
}
