package k8sstore_test

import (
	"context"
	"fmt"
	"log"
	"net/http"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/store/k8sstore"
)

// This example takes the Lease "report" in the namespace "jobs", through kubectl proxy. With
// client-go, pass the result of rest.HTTPClientFor(config), and config.Host.
func ExampleNew() {
	ctx := context.Background()
	locks, err := k8sstore.New(&http.Client{}, "http://127.0.0.1:8001", "jobs", nil)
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
