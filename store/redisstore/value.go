package redisstore

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"time"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/script"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/transport"
)

var _ driver.ValueStore = (*Store)(nil)

// Get implements driver.ValueStore.
func (s *Store) Get(ctx context.Context, name string) (driver.Value, error) {
	n, err := s.transport.Route(ctx, s.keys.Value(name), transport.NeedHandshake)
	if err != nil {
		return driver.Value{}, err
	}
	reply, err := s.transport.RunShared(ctx, s.withShadow(n, name, s.getCall(name)))
	if err != nil {
		return driver.Value{}, err
	}
	return s.decodeValue(name, reply)
}

// Put implements driver.ValueStore.
func (s *Store) Put(ctx context.Context, p driver.Put) (driver.Value, error) {
	key, ttl := s.keys.Value(p.Name), script.Millis(p.TTL)
	// The handshake determines the publish mode.
	n, err := s.transport.Route(ctx, key, transport.NeedHandshake)
	if err != nil {
		return driver.Value{}, err
	}
	reply, err := s.transport.RunShared(ctx, s.withShadow(n, p.Name, transport.Call{
		Script: script.PutValue,
		Keys:   []string{key},
		Args:   []any{fmt.Sprintf("%019d", p.IfAtMost), fmt.Sprintf("%019d %d %s", p.Version, ttl, p.Data), ttl, string(s.publishMode())},
	}))
	if err != nil {
		return driver.Value{}, err
	}
	v, err := s.decodeValue(p.Name, reply)
	if err == nil && v.Version == p.Version { // includes a duplicate, whose first reply may be lost
		s.addToIndex(ctx, s.keys.ValueIndex(), p.Name, script.TTL(reply.Int(2)))
	}
	return v, err
}

// WaitValue implements driver.ValueStore.
func (s *Store) WaitValue(ctx context.Context, name string, version int64) error {
	return s.waitForChange(ctx, s.keys.Value(name), s.keys.Value(name), func() (bool, error) {
		v, err := s.Get(ctx, name)
		return v.Version != version, err
	})
}

// Values implements driver.ValueStore. It never scans the keyspace, and skips corrupt values.
func (s *Store) Values(ctx context.Context) ([]driver.Value, error) {
	replies, err := s.readIndexed(ctx, s.keys.ValueIndex(), s.getCall)
	if err != nil {
		return nil, err
	}
	var values []driver.Value
	for name, reply := range replies {
		switch v, err := s.decodeValue(name, reply); {
		case err != nil && !errors.Is(err, driver.ErrCorrupt):
			return nil, err
		case v.Version != 0:
			values = append(values, v)
		}
	}
	slices.SortFunc(values, func(a, b driver.Value) int { return cmp.Compare(a.Name, b.Name) })
	return values, nil
}

// Now implements driver.ValueStore. It returns the zero time if scripts may not call TIME.
func (s *Store) Now(ctx context.Context, name string) (time.Time, error) {
	reply, err := s.read(ctx, transport.Call{Script: script.Clock, Keys: []string{s.keys.Value(name)}, Args: []any{""}})
	if err != nil {
		return time.Time{}, err
	}
	if micros, err := strconv.ParseInt(reply.Text(0), 10, 64); err == nil {
		return time.UnixMicro(micros), nil
	}
	return time.Time{}, reply.Err()
}

func (s *Store) getCall(name string) transport.Call {
	return transport.Call{Script: script.GetValue, Keys: []string{s.keys.Value(name)}, Args: []any{""}}
}

// decodeValue decodes a reply of the scripts in lua/value.
func (s *Store) decodeValue(name string, reply *script.Reply) (driver.Value, error) {
	if reply.Text(0) == "corrupt" {
		return driver.Value{}, s.corruptValueError(name)
	}
	stored, pttl := reply.Text(1), reply.Int(2)
	if err := reply.Err(); err != nil || stored == "" {
		return driver.Value{Name: name}, err
	}
	versionText, rest, _ := bytes.Cut([]byte(stored), []byte(" "))
	ttlText, data, _ := bytes.Cut(rest, []byte(" "))
	version, versionErr := strconv.ParseInt(string(versionText), 10, 64)
	ttl, ttlErr := strconv.ParseInt(string(ttlText), 10, 64)
	if versionErr != nil || ttlErr != nil {
		return driver.Value{}, s.corruptValueError(name)
	}
	v := driver.Value{Name: name, Version: version, Data: data}
	if pttl >= 0 { // the server rounds both times down, which can add a millisecond
		v.Age = time.Duration(max(ttl-pttl-1, 0)) * time.Millisecond
	}
	return v, nil
}

func (s *Store) corruptValueError(name string) error {
	return fmt.Errorf("%w: key %q does not hold the state of an election or a periodic run; delete that key", driver.ErrCorrupt, s.keys.Value(name))
}
