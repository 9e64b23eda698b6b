package redisstore

import (
	"fmt"
	"strings"
	"time"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/script"
)

var errResent = fmt.Errorf("%w: the Redis client retried the request, and an earlier copy may still arrive", driver.ErrUnknown)

// wrongKindError reports that a lock's key does not hold a mutex of the store's layout.
func (s *Store) wrongKindError(name, content string) error {
	found, remedy := "a "+content+" that is not a lock", "choose another name"
	switch code, fields, _ := strings.Cut(content, ":"); code {
	case "no-ttl":
		found, remedy = "an owner without a TTL", "delete the key if the lock is not in use, or "+remedy
	case "latch":
		found = "a latch or another number, not a lock"
	case "no-owner":
		found = "a hash that is not a lock"
	case "fields":
		found = "a hash of " + fields + " fields that is not a lock"
	case "string":
		found = "a string, not a lock of the hash layout"
		remedy = fmt.Sprintf("set %s if other clients lock it with SET NX, or %s", optLayout.setting(s.source, StringLayout), remedy)
	case "hash":
		found = "a hash, not a lock of the string layout"
		remedy = fmt.Sprintf("set %s if Redisson locks it, or %s", optLayout.setting(s.source, HashLayout), remedy)
	}
	return fmt.Errorf("%w: key %q holds %s; %s", driver.ErrKind, s.keys.Lock(name), found, remedy)
}

// notSemaphoreError is like wrongKindError, for a semaphore. Another layout would not help.
func (s *Store) notSemaphoreError(name, content string) error {
	found := "a hash that is not a semaphore"
	switch content {
	case "string":
		found = "a string, such as a semaphore of Redisson, which Holdfast cannot share"
	case "latch":
		found = "a latch or another number, such as a semaphore of Redisson, which Holdfast cannot share"
	case "hash":
	default:
		return s.wrongKindError(name, content)
	}
	return fmt.Errorf("%w: key %q holds %s; choose another name", driver.ErrKind, s.keys.Lock(name), found)
}

// notLatchError is like wrongKindError, for a latch.
func (s *Store) notLatchError(name, content string) error {
	found := content
	switch kind, _ := contentKind(content); {
	case kind == driver.Read, kind == driver.Write:
		found = "read-write lock"
	case kind == driver.Permit:
		found = "semaphore"
	case strings.HasPrefix(content, "no-"), strings.HasPrefix(content, "fields:"):
		found = "hash"
	}
	return fmt.Errorf("%w: key %q holds a %s, not a latch; choose another name", driver.ErrKind, s.keys.Lock(name), found)
}

func (s *Store) corruptCounterError(name string, reply *script.Reply) error {
	value := reply.Text(1)
	if err := reply.Err(); err != nil {
		return err
	}
	return fmt.Errorf("%w: token counter %q holds %q, not a whole number safely below 2^53; delete that key to continue from the server's clock",
		driver.ErrCorrupt, s.keys.Counter(name), value)
}

func (s *Store) corruptRecordError(value string) error {
	return fmt.Errorf("%w: node record %q holds %q; delete that key, which puts the node into quarantine",
		driver.ErrCorrupt, s.keys.NodeRecord(), value)
}

// lateError reports that the server received a request after its deadline.
func lateError(deadline time.Time, serverMicros int64) error {
	serverTime := time.UnixMicro(serverMicros)
	const layout = "15:04:05.000"
	return fmt.Errorf("%w: the request arrived after its deadline (server clock %s, local deadline %s); check for network delays or a clock change",
		driver.ErrUnavailable, serverTime.UTC().Format(layout), deadline.UTC().Format(layout))
}
