// Worker is the Go worker without the rest of the benchmark, to be compiled with a release.
package main

import "github.com/holdfast-go/holdfast/bench/internal/contestants"

func main() { contestants.ServeIfWorker() }
