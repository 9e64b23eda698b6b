package rpc

import (
	"net"
	"slices"
	"time"

	"google.golang.org/grpc/connectivity"
	"google.golang.org/grpc/resolver"

	"github.com/holdfast-go/holdfast/store/internal/hosts"
)

// spreadInterval limits the handshakes that a client adds while most members are down.
const spreadInterval = time.Second

// leave turns to the next connection, unless another caller did. The address is that of the
// member that failed, or nil if it is unknown.
func (c *Client) leave(connIndex uint32, addr net.Addr) {
	if !c.connIndex.CompareAndSwap(connIndex, connIndex+1) {
		return
	}
	m := &c.members
	m.mu.Lock()
	defer m.mu.Unlock()
	failures := int(m.failures.Add(1))
	if failures == 1 {
		m.failed = nil
	}
	if addr != nil && !slices.Contains(m.failed, hosts.Server{Addr: addr.String()}) {
		m.failed = append(m.failed, hosts.Server{Addr: addr.String()})
	}
	known := c.otherMembers() + 1
	if known == 1 || failures < known {
		return
	}
	// If a majority has failed, the other members cannot serve either.
	majorityFailed := countMembers(m.failed) > known/2
	due := time.Since(m.lastSpread) >= spreadInterval
	if due && !majorityFailed {
		m.spreadLocked()
	}
}

// spreadLocked makes each connection that has fallen back to another member try its own again.
// After an outage, all of them can be on one member, and gRPC leaves none that is connected.
func (m *memberSet) spreadLocked() {
	m.lastSpread = time.Now()
	conns := *m.conns.Load()
	for i, r := range m.resolvers {
		if conns[i].GetState() == connectivity.Ready {
			// gRPC drains a connection whose address is no longer listed, and keeps any other.
			r.UpdateState(resolver.State{Addresses: []resolver.Address{m.addrs[i]}})
			r.UpdateState(m.stateLocked(i))
		}
	}
}
