package console_test

import (
	"context"
	"log"
	"net/http"
	"os"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/console"
)

func Example() {
	locks, err := holdfast.Open(context.Background(), "memory:", nil)
	if err != nil {
		log.Fatal(err)
	}
	mux := http.NewServeMux()

	c, err := console.New(locks, &console.Options{Token: os.Getenv("CONSOLE_TOKEN")})
	if err != nil {
		log.Fatal(err)
	}
	defer c.Close()
	mux.Handle("/admin/locks/", http.StripPrefix("/admin/locks", c))

	log.Print(http.ListenAndServe("127.0.0.1:8080", mux))
}
