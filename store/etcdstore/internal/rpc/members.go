package rpc

import (
	"context"
	"fmt"
	"net"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/resolver"
	"google.golang.org/grpc/resolver/manual"

	"github.com/holdfast-go/holdfast/internal/count"
	"github.com/holdfast-go/holdfast/store/internal/hosts"
)

// A memberSet has a gRPC connection for each address of each host. All of them can use any
// address, but each prefers another, and connects on first use.
//
// gRPC knows an address as "HOST:PORT#INDEX", which is looked up when it is dialed. The set
// only grows, so a change or an outage of DNS ends no working connection.
type memberSet struct {
	conns atomic.Pointer[[]*grpc.ClientConn]
	extra atomic.Int32 // servers beyond one per host; an IPv4 and an IPv6 address count as one

	failures atomic.Int32 // connections left since the last reply

	mu        sync.Mutex // guards the fields below, and changes of those above
	addrs     []resolver.Address
	extraOf   map[string]int // by host
	resolvers []*manual.Resolver

	failed     []hosts.Server // the members that failed since the last reply
	lastSpread time.Time
}

func (c *Client) conn(connIndex uint32) *grpc.ClientConn {
	conns := *c.members.conns.Load()
	return conns[connIndex%uint32(len(conns))]
}

// otherMembers returns how many members are known besides the one in use.
func (c *Client) otherMembers() int { return len(c.config.Addrs) - 1 + int(c.members.extra.Load()) }

func memberAddress(host string, index int) resolver.Address {
	return resolver.Address{Addr: fmt.Sprint(host, "#", index), ServerName: host}
}

// addMembers makes sure that the set has as many addresses for a host as there are servers.
func (c *Client) addMembers(host string, servers []hosts.Server) error {
	m := &c.members
	m.mu.Lock()
	defer m.mu.Unlock()
	if err := c.Err(); err != nil {
		return err
	}
	conns := slices.Clone(*m.conns.Load())
	known := len(conns)
	for i := range servers {
		if addr := memberAddress(host, i); !slices.ContainsFunc(m.addrs, addr.Equal) {
			r := manual.NewBuilderWithScheme(scheme)
			conn, err := c.newConn(r)
			if err != nil {
				return err
			}
			conns, m.addrs, m.resolvers = append(conns, conn), append(m.addrs, addr), append(m.resolvers, r)
		}
	}
	if len(conns) > known {
		for i, r := range m.resolvers {
			r.UpdateState(m.stateLocked(i))
		}
		m.conns.Store(&conns)
	}
	extra := countMembers(servers) - 1
	m.extra.Add(int32(extra - m.extraOf[host]))
	m.extraOf[host] = extra
	return nil
}

// stateLocked returns the addresses in the order in which connection i tries them.
func (m *memberSet) stateLocked(i int) resolver.State {
	return resolver.State{Addresses: slices.Concat(m.addrs[i:], m.addrs[:i])}
}

// state returns the addresses for a connection that is not in the set yet.
func (m *memberSet) state() resolver.State {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.stateLocked(0)
}

func (m *memberSet) has(conn *grpc.ClientConn) bool { return slices.Contains(*m.conns.Load(), conn) }

// replace puts fresh and its resolver in the place of old. It reports false if old has no place.
func (m *memberSet) replace(old, fresh *grpc.ClientConn, r *manual.Resolver) bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	conns := slices.Clone(*m.conns.Load())
	i := slices.Index(conns, old)
	if i < 0 {
		return false
	}
	r.UpdateState(m.stateLocked(i))
	conns[i], m.resolvers[i] = fresh, r
	m.conns.Store(&conns)
	return true
}

func isIPv6(s hosts.Server) bool { return strings.HasPrefix(s.Addr, "[") }

// countMembers counts an IPv4 and an IPv6 address as one member.
func countMembers(servers []hosts.Server) int {
	ipv6 := count.Func(servers, isIPv6)
	return max(ipv6, len(servers)-ipv6)
}

// lookUp returns the servers of a host in a stable order, and adds them to the set. A host
// behind a proxy is one server, because its name may be unknown here.
func (c *Client) lookUp(ctx context.Context, host string) ([]hosts.Server, error) {
	if c.proxyFor(host) != nil {
		return []hosts.Server{{Host: host, Addr: host}}, nil
	}
	servers, err := hosts.Lookup(ctx, host)
	if err != nil {
		return nil, err
	}
	slices.SortFunc(servers, func(a, b hosts.Server) int { return strings.Compare(a.Addr, b.Addr) })
	return servers, c.addMembers(host, servers)
}

// seekAlternative looks for new addresses and checks the connection, if there is no other member
// to turn to.
func (c *Client) seekAlternative() {
	if c.borrowed == nil && c.otherMembers() == 0 {
		c.Go(func(ctx context.Context) { _, _ = c.lookUp(ctx, c.config.Addrs[0]) })
		c.checkConn()
	}
}

// dialMember connects to an address from memberAddress.
func (c *Client) dialMember(ctx context.Context, member string) (net.Conn, error) {
	host, number, _ := strings.Cut(member, "#")
	index, _ := strconv.Atoi(number)
	servers, err := c.lookUp(ctx, host)
	if err != nil {
		return nil, err
	}
	return c.dialServer(ctx, servers[index%len(servers)])
}
