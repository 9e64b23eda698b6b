package main

import (
	"context"
	"log"

	"github.com/holdfast-go/holdfast"
	_ "github.com/holdfast-go/holdfast/store/redisstore" // registers redis://
)

func main() {
	ctx := context.Background()
	locks, err := holdfast.Open(ctx, "redis://localhost:6379", nil)
	if err != nil {
		log.Fatal(err)
	}
	defer locks.Close(context.WithoutCancel(ctx))

	err = locks.Do(ctx, "lock:invoice:42", func(ctx context.Context, lease *holdfast.Lease) error {
		// Do the work here. ctx is canceled if the lock is lost.
		log.Print("fencing token: ", lease.Token())
		return ctx.Err()
	})
	if err != nil {
		log.Print(err)
	}
}
