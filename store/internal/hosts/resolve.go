// Package hosts finds the servers behind the hosts of a URL.
//
// A name can have an address for each server. Go's dialer stays with the first address
// that accepts a connection, which a frozen server still does, so the stores try the
// addresses themselves.
package hosts

import (
	"cmp"
	"context"
	"net"
	"net/netip"
	"slices"
	"time"
)

// Stagger is how long one of several alternatives may delay the others.
const Stagger = 250 * time.Millisecond

// A Server is one address of a host.
type Server struct {
	Host string // HOST:PORT as listed, for TLS
	Addr string // what to dial
}

func (s Server) String() string {
	if s.Addr == s.Host {
		return s.Host
	}
	return s.Host + " at " + s.Addr
}

// Name returns the host without its port.
func (s Server) Name() string {
	name, _, _ := net.SplitHostPort(s.Host)
	return name
}

// Lookup returns the servers of one HOST:PORT. IPv4 and IPv6 alternate, because often only
// one of them works.
func Lookup(ctx context.Context, host string) ([]Server, error) {
	name, port, err := net.SplitHostPort(host)
	if _, notIP := netip.ParseAddr(name); err != nil || name == "" || notIP == nil {
		return []Server{{host, host}}, nil
	}
	ips, err := net.DefaultResolver.LookupIPAddr(ctx, name)
	if err != nil {
		return nil, &net.OpError{Op: "dial", Net: "tcp", Err: err} // as from a net.Dialer
	}
	if len(ips) > 1 { // The failure of an address without a route would hide that of a real server.
		if routed := slices.DeleteFunc(slices.Clone(ips), lacksRoute); len(routed) > 0 {
			ips = routed
		}
	}
	var first, other, all []Server
	for _, ip := range ips {
		if s := (Server{host, net.JoinHostPort(ip.String(), port)}); (ip.IP.To4() == nil) == (ips[0].IP.To4() == nil) {
			first = append(first, s)
		} else {
			other = append(other, s)
		}
	}
	for i := range max(len(first), len(other)) {
		for _, family := range [][]Server{first, other} {
			if i < len(family) && !slices.Contains(all, family[i]) {
				all = append(all, family[i])
			}
		}
	}
	return all, nil
}

// lacksRoute reports whether this machine cannot send to ip. It sends nothing.
func lacksRoute(ip net.IPAddr) bool {
	conn, err := net.DialUDP("udp", nil, &net.UDPAddr{IP: ip.IP, Zone: ip.Zone, Port: 9})
	if err == nil {
		conn.Close()
	}
	return err != nil
}

// Resolve returns the servers of several hosts, in their order. It fails only if no host
// has an address. A host whose lookup fails, or is much slower than another, stays in the
// list under its name.
func Resolve(ctx context.Context, hosts []string) ([]Server, error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	found, results := make([][]Server, len(hosts)), make(chan error)
	for i, host := range hosts {
		found[i] = []Server{{host, host}}
		go func() {
			servers, err := Lookup(ctx, host)
			if err == nil {
				found[i] = servers
			}
			results <- err
		}()
	}
	var failure error
	var limit *time.Timer
	for range hosts {
		if err := <-results; err != nil {
			failure = cmp.Or(failure, err)
		} else if limit == nil {
			limit = time.AfterFunc(Stagger, cancel)
		}
	}
	if limit == nil {
		return nil, failure
	}
	limit.Stop()
	return slices.Concat(found...), nil
}
