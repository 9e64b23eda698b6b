package holdfast_test

import (
	"context"
	"fmt"
	"log"

	"github.com/holdfast-go/holdfast"
)

// Call Diagnose at startup or in a health check to find settings that can lose locks.
func ExampleClient_Diagnose() {
	ctx := context.Background()
	locks, err := holdfast.Open(ctx, "memory:", nil)
	if err != nil {
		log.Fatal(err)
	}
	defer locks.Close(ctx)

	found, err := locks.Diagnose(ctx)
	if err != nil {
		log.Fatal(err)
	}
	for _, f := range found {
		if f.Severity >= holdfast.Warning {
			log.Printf("%v: %s. %s %s", f.Severity, f.Found, f.Risk, f.Remedy)
		}
	}
	fmt.Println(found[0].Found)
	// Output: nothing to configure; locks exist only in this process
}
