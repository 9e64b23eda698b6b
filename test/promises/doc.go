// Package promises tests each promise once, with the public API and default options, on every
// store and for every kind of lock. The gate runs the scenarios in virtual time on the stores in
// memory, and the soak runs them side by side on real servers:
//
//	go test -tags soak -v -run 'TestOnServers/etcd/WaiterStaysOut' ./test/promises
//
// scenarios_test.go lists the scenarios, and a site is what a store supplies to them.
//
// The recovery scenario, in recovery_test.go, needs new servers for each fault. It logs a table of
// the slowest client's time to recover, and needs an idle machine:
//
//	go test -tags soak -v -timeout 30m -run TestRecoveryOnServers ./test/promises
package promises
