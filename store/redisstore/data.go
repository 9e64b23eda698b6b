package redisstore

import (
	"errors"

	"github.com/holdfast-go/holdfast/store/redisstore/internal/keyspace"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/script"
)

// The errors quote nothing from the key, because the application's data may be secret.
const keyRemedy = `a lock's name is its key in Redis, so choose one that your data does not use, such as "lock:NAME", ` +
	"and follow docs/guides/rename.md, because the old and the new name do not exclude each other"

var (
	errDataAdded   = errors.New("the application has added data to the lock's key, which ends the lock but keeps the data; " + keyRemedy)
	errOverwritten = errors.New("the application has overwritten the lock's key, which ends the lock; " + keyRemedy)
)

// takeDataError returns the cause if a release has found the application's data, or nil; see lib/data.lua.
// It leaves the result of the release itself in reply.
func (s *Store) takeDataError(reply *script.Reply) error {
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
