// Fencer presents one token to a guard of package fence, which the command cannot do. For an
// SQL server, it prints the definition of the guard's table.
//
//	fencer SERVER SOURCE NAME TOKEN reader|writer
package main

import (
	"context"
	"fmt"
	"log"
	"os"
	"strconv"

	"github.com/holdfast-go/holdfast/fence"
	"github.com/holdfast-go/holdfast/test/compat/internal/guard"
)

func main() {
	server, source, name, reader := os.Args[1], os.Args[2], os.Args[3], os.Args[5] == "reader"
	token, err := strconv.ParseInt(os.Args[4], 10, 64)
	if err == nil {
		err = guard.Present(context.Background(), server, source, fence.Token(name, token), reader)
	}
	if err == nil && server != "redis" {
		var schema string
		schema, err = fence.Schema(fence.Dialect(server), "")
		fmt.Println(schema)
	}
	if err != nil {
		log.Fatal(err)
	}
}
