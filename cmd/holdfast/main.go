// Holdfast runs a command under a distributed lock:
//
//	holdfast run nightly-report -- ./report.sh
//
// Run "holdfast help" for the commands and their flags.
package main

import (
	"os"
	_ "time/tzdata" // for --schedule in a container without zone files

	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/cli"
)

func main() {
	os.Exit(cli.Main(os.Args))
}
