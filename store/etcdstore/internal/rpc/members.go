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

	"google.golang.org/grpc"
	"google.golang.org/grpc/resolver"
	"google.golang.org/grpc/resolver/manual"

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

	mu        sync.Mutex // guards the fields below, and changes of those above
	addrs     []resolver.Address
	extraOf   map[string]int // by host
	resolvers []*manual.Resolver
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
	conns, ipv6 := slices.Clone(*m.conns.Load()), 0
	known := len(conns)
	for i, s := range servers {
		if isIPv6(s) {
			ipv6++
		}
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
			r.UpdateState(resolver.State{Addresses: slices.Concat(m.addrs[i:], m.addrs[:i])})
		}
		m.conns.Store(&conns)
	}
	extra := max(ipv6, len(servers)-ipv6) - 1
	m.extra.Add(int32(extra - m.extraOf[host]))
	m.extraOf[host] = extra
	return nil
}

func isIPv6(s hosts.Server) bool { return strings.HasPrefix(s.Addr, "[") }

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

// seekMembers looks for new addresses if there is no other member to turn to.
func (c *Client) seekMembers() {
	if c.borrowed == nil && c.otherMembers() == 0 {
		c.Go(func(ctx context.Context) { _, _ = c.lookUp(ctx, c.config.Addrs[0]) })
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
