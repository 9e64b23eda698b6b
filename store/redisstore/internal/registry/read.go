package registry

import (
	"context"
	"encoding/json"
	"slices"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/dial"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/keyspace"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/transport"
)

// Records is a set of client records that were read from the server.
type Records struct {
	byClient map[string]clientRecord
	clock    *transport.ServerClock // of the node that stores them
}

// ReadAll reads all unexpired records.
func (r *Registry) ReadAll(ctx context.Context) (Records, error) {
	// Selecting by score needs Redis 6.2 or another permission. Each write removes the
	// expired IDs, so there are few of them, and read skips them.
	n, ids, err := r.config.Transport.Members(ctx, r.config.Keys.ClientIndex())
	if err != nil {
		return Records{}, err
	}
	return r.read(ctx, n, ids)
}

// ReadOwners reads the records of the clients that have the given owner IDs, and those of
// their holds that are detached.
func (r *Registry) ReadOwners(ctx context.Context, owners []string) (Records, error) {
	n, err := r.config.Transport.Route(ctx, r.config.Keys.ClientIndex(), transport.NeedHandshake)
	if err != nil {
		return Records{}, err
	}
	var ids []string
	for _, owner := range owners {
		if id := keyspace.ClientID(owner); id != "" {
			ids = append(ids, id, owner)
		}
	}
	return r.read(ctx, n, ids)
}

// read skips records that are missing or malformed. All records are in one slot.
func (r *Registry) read(ctx context.Context, n *transport.Node, ids []string) (Records, error) {
	slices.Sort(ids)
	ids = slices.Compact(ids)
	records := Records{byClient: make(map[string]clientRecord, len(ids)), clock: &n.Clock}
	for chunk := range slices.Chunk(ids, transport.MaxKeys) {
		keys := make([]string, len(chunk))
		for i, id := range chunk {
			keys[i] = r.config.Keys.Client(id)
		}
		values, err := r.config.Transport.Query(ctx, n, func(ctx context.Context, rdb dial.Client) ([]any, error) {
			return rdb.MGet(ctx, keys...).Result()
		})
		if err != nil {
			return Records{}, err
		}
		for i, v := range values {
			var rec clientRecord
			if text, ok := v.(string); ok && json.Unmarshal([]byte(text), &rec) == nil {
				records.byClient[chunk[i]] = rec
			}
		}
	}
	return records, nil
}

// Names returns the lock names in the records. It may return duplicates.
func (rs Records) Names() (names []string) {
	for _, rec := range rs.byClient {
		names = append(names, rec.Wanted...)
		for _, h := range rec.Holds {
			names = append(names, h.Name)
		}
	}
	return names
}

// Omitted returns the number of holds that other clients left out of their records.
func (r *Registry) Omitted(rs Records) (n int) {
	for id, rec := range rs.byClient {
		if id != r.client.ID {
			n += max(rec.More, 0)
		}
	}
	return n
}

// Client returns the client of an owner ID, or the zero value if it has no record.
func (rs Records) Client(owner string) driver.ClientInfo {
	id := keyspace.ClientID(owner)
	if rec, ok := rs.byClient[id]; ok {
		return rec.clientInfo(id)
	}
	return driver.ClientInfo{}
}

// Annotate sets Client, Since and Detached in the holdings that the records describe.
func (rs Records) Annotate(holdings []driver.Holding) {
	type key struct {
		client, name string
		token        int64
	}
	described := make(map[key]*driver.Holding, len(holdings))
	for i := range holdings {
		h := &holdings[i]
		id := keyspace.ClientID(h.Owner)
		if rec, ok := rs.byClient[h.Owner]; ok && id != "" {
			h.Client, h.Detached = rec.clientInfo(id), true
			described[key{h.Owner, h.Name, h.Token}] = h
		} else if rec, ok := rs.byClient[id]; ok {
			h.Client = rec.clientInfo(id)
			described[key{id, h.Name, h.Token}] = h
		}
	}
	for id, rec := range rs.byClient {
		for _, listed := range rec.Holds {
			if h := described[key{id, listed.Name, listed.Token}]; h != nil {
				h.Since = rs.clock.Local(listed.Since)
			}
		}
	}
}
