// Package orm tests the fence in the transactions of Go's database libraries. It is a module of its
// own, so that programs which import Holdfast do not inherit those libraries. The tests on
// miniredis are in a folder of this module for the same reason.
//
// The tests of ent need its generated client, which is not committed:
//
//	go generate ./ent && go test -tags soak,generated .
package orm
