package redisurl

import "slices"

// A scheme is a supported URL scheme.
type scheme struct {
	name     string
	topology topology
	tls      bool
}

// A topology is the kind of deployment that a URL describes.
type topology int

const (
	topologyServer   topology = iota // one server
	topologySocket                   // one server, on a Unix socket
	topologySentinel                 // a master that is found through its sentinels
	topologyCluster                  // the nodes of a Redis Cluster
	topologyQuorum                   // independent servers that vote
)

var schemes = []scheme{
	{"redis", topologyServer, false},
	{"rediss", topologyServer, true},
	{"redis+unix", topologySocket, false},
	{"redis+sentinel", topologySentinel, false},
	{"rediss+sentinel", topologySentinel, true},
	{"redis+cluster", topologyCluster, false},
	{"rediss+cluster", topologyCluster, true},
	{"redlock", topologyQuorum, false},
	{"redlocks", topologyQuorum, true},
}

// Schemes returns the names of the supported URL schemes.
func Schemes() (names []string) {
	for _, s := range schemes {
		names = append(names, s.name)
	}
	return names
}

// schemeFor returns the scheme of a topology other than a socket.
func schemeFor(t topology, tls bool) scheme {
	return schemes[slices.IndexFunc(schemes, func(s scheme) bool { return s.topology == t && s.tls == tls })]
}
