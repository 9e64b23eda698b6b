// Holdfast runs a command under a distributed lock:
//
//	holdfast run nightly-report -- ./report.sh
//
// Run "holdfast help" for the commands and their flags.
package main

import (
	"os"
	"runtime/debug"
	"time"
	_ "time/tzdata" // for --schedule in a container without zone files

	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/cli"
)

func main() {
	if len(os.Args) > 1 && os.Args[1] == "run" && os.Getenv("GOGC") == "" {
		delayFirstCollection()
	}
	os.Exit(cli.Main(os.Args))
}

// delayFirstCollection spares a short run its only garbage collection, which takes about 2 ms.
// The init functions of the stores' clients leave the heap just below the first trigger.
func delayFirstCollection() {
	usual := debug.SetGCPercent(200)
	time.AfterFunc(time.Second, func() { debug.SetGCPercent(usual) })
}
