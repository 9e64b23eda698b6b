// Package storetest has load tests for any store. They run in real time, so they belong in
// the soak. A store's own test supplies the sizes, and counts the requests. [Contention] and
// [Unlock] also serve the gate.
package storetest

import "github.com/holdfast-go/holdfast/internal/testutil/servertest"

var check = servertest.Check
