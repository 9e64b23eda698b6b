package engine

import (
	"sync/atomic"
	"time"

	"github.com/holdfast-go/holdfast/driver"
)

// tokenFloors has the highest token that the client has seen in each shard of the store.
type tokenFloors struct {
	sharder driver.Sharder // nil if there is one shard
	highest []atomic.Int64
}

func newTokenFloors(s driver.Store) tokenFloors {
	if sharder, ok := s.(driver.Sharder); ok && sharder.Shards() > 1 {
		return tokenFloors{sharder, make([]atomic.Int64, sharder.Shards())}
	}
	return tokenFloors{nil, make([]atomic.Int64, 1)}
}

// of returns the floor of the requests for name.
func (f tokenFloors) of(name string) *atomic.Int64 {
	if f.sharder == nil {
		return &f.highest[0]
	}
	return &f.highest[f.sharder.Shard(name)]
}

// maxTokenLead is how far ahead of the clock a token may be and still raise the floor.
// One corrupt counter must not raise the tokens of every lock.
const maxTokenLead = 10 * 365 * 24 * time.Hour

// raise makes later requests in the shard of name ask for a token greater than token.
func (f tokenFloors) raise(name string, token int64, now time.Time) {
	if token > now.Add(maxTokenLead).UnixMicro() {
		return
	}
	for floor := f.of(name); ; {
		old := floor.Load()
		if token <= old || floor.CompareAndSwap(old, token) {
			return
		}
	}
}
