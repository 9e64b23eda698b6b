package redisstore

import (
	"context"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/script"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/serverinfo"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/transport"
)

var _ driver.ConnectionCounter = (*Store)(nil)

// Connections implements driver.ConnectionCounter. In a cluster, it asks the master of the client
// registry, to which every holder connects. The result is zero if INFO is denied or has no limit.
func (s *Store) Connections(ctx context.Context) (driver.Connections, error) {
	reply, err := s.read(ctx, transport.Call{Script: script.Clients, Keys: []string{s.keys.ClientIndex()}, Args: []any{""}})
	if err != nil {
		return driver.Connections{}, err
	}
	info := serverinfo.Parse(reply.Text(0))
	if info.Int("maxclients") <= 0 {
		return driver.Connections{}, reply.Err()
	}
	// A holder's second connection receives revocations.
	return driver.Connections{Used: int(info.Int("connected_clients")), Limit: int(info.Int("maxclients")), PerHolder: 2}, nil
}
