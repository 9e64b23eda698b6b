// Testreport reads the output of go test -json. It prints a line for each package, the output of
// failed tests, the tests that lacked something, and the totals. It exits with 1 if anything
// failed or no test ran. It uses only the standard library, because make test installs nothing.
//
//	go test -json work | go run ./scripts/testreport
//
// The start of its reason decides what a skip means:
//
//   - "not applicable: " is for a store, system or user that the test cannot apply
//     to. It is only counted.
//   - "left out: " is for a test that go test -short does not run. It is only counted.
//   - "inconclusive: " is for a test that a stall of the machine kept from a result. It is
//     listed, and is an error in the soak, which needs an idle machine and sets SOAK_SEED.
//   - "missing " is for something that is not installed. It is listed, and is an
//     error if the environment variable CI is set.
//   - Any other reason is an error.
package main

import (
	"flag"
	"fmt"
	"os"
)

func main() {
	passed := flag.String("passed", "", "write a pattern of each package's passed tests below this `directory`")
	flag.Parse()

	r, err := read(os.Stdout, os.Stdin)
	if err == nil {
		err = r.summarize(os.Stdout, rules{inCI: os.Getenv("CI") != "", idle: os.Getenv("SOAK_SEED") != ""})
	}
	if err == nil && *passed != "" {
		err = r.writePassed(*passed)
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, "FAIL:", err)
		os.Exit(1)
	}
}
