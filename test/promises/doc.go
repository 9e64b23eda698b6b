// Package promises tests each behavior once, on every store. It has the scenarios for the
// guarantees, and the cases that README.md lists. The gate runs them in virtual time on the stores
// in memory, and the soak also runs them side by side on real servers:
//
//	STORE=etcd go test -tags soak -v -run TestWaiterStaysOut ./test/promises
//
// A scenario is a test that calls one of the functions in run_test.go, and says whether it is
// waiting, busy or alone. It may select stores by name to keep the gate short, but what it asserts
// never depends on a name. Its tolerances come from the store's profile or from
// test/harness/stores, which also has the reason for each exemption.
//
// The recovery scenario, in recovery_test.go, needs new servers for each fault. It logs a table of
// the slowest client's time to recover, and needs an idle machine:
//
//	go test -tags soak -v -timeout 30m -run TestRecoveryOnServers ./test/promises
//
// So does the maintenance scenario, whose table is the one in bench/README.md:
//
//	go test -tags soak -v -timeout 30m -run TestMaintenanceCostsNoLock ./test/promises
package promises
