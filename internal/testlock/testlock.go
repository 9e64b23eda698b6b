// Package testlock names the locks that Client.Diagnose and Client.Init take, so that a store
// can tell which rights they need.
package testlock

// Name is the first test lock.
const Name = "holdfast:doctor"

// Extra are the others. A store with several shards may work for one name and fail for another,
// or for a batch.
var Extra = [...]string{Name + ":1", Name + ":2", Name + ":3", Name + ":4", Name + ":5", Name + ":6", Name + ":7"}
