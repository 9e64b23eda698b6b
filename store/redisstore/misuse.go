package redisstore

import (
	"errors"
	"sync/atomic"
	"time"

	"github.com/holdfast-go/holdfast/internal/task"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/keyspace"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/script"
)

// The errors quote nothing from the key, because the application's data may be secret.
const keyRemedy = `a lock's name is its key in Redis, so choose one that your data does not use, such as "lock:NAME", ` +
	"and follow docs/guides/rename.md, because the old and the new name do not exclude each other"

var (
	errDataAdded   = errors.New("the application has added data to the lock's key, and that data is deleted or expires with the lock; " + keyRemedy)
	errOverwritten = errors.New("the application has overwritten the lock's key, which ends the lock; " + keyRemedy)
)

// A release that looks for such data costs the server up to two more commands, so only the first
// dataCheckBurst of a busy client do, and then about one in each dataCheckInterval. A SET that
// overwrites the lock therefore ends in ErrLost, but not always with a warning.
const (
	dataCheckBurst    = 10
	dataCheckInterval = time.Second
)

// A sampler selects the releases that look for data.
type sampler struct {
	start time.Time
	used  atomic.Int64 // the time since start up to which the allowance is spent
}

// take reports whether a release at the given time is selected.
func (s *sampler) take(at time.Time) bool {
	now, used := at.Sub(s.start), time.Duration(s.used.Load())
	if used-now > dataCheckBurst*dataCheckInterval {
		return false
	}
	// The jitter keeps a program with a steady rhythm from having the same name selected each time.
	return s.used.CompareAndSwap(int64(used), int64(max(used, now)+task.Jitter(dataCheckInterval)))
}

// takeMisuse returns the mistake that a release has found, or nil; see inline/data.lua. It leaves
// the result of the release itself in reply.
func (s *Store) takeMisuse(reply *script.Reply) error {
	if reply.Len() < 2 || reply.Field(0) != "data" {
		return nil
	}
	found := reply.From(2)
	reply.Descend(1)
	if found.Len() == 0 {
		return errDataAdded
	}
	// Once the hold has gone, another library may have locked the key with any value.
	value, expires := keyspace.ParseLockValue(found.Text(0)).Owner, found.Int(1) >= 0
	mayBePeer := expires && s.peersMayPoll()
	if keyspace.IsOwnerID(value, expires) || mayBePeer {
		return nil
	}
	return errOverwritten
}
