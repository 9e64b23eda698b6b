// Package api tests the public API on the memory store, in virtual time and with injected faults.
// These are also the tests of the engine. To measure its coverage:
//
//	go test -coverpkg ./internal/engine/... ./test/api
package api
