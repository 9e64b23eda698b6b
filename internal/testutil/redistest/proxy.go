package redistest

import (
	"net"
	"slices"
	"sync"
	"testing"
)

// A Proxy puts one or more servers behind one address, as managed services and
// Redis proxies do. It sends each command to the shard that has the hash slot of
// its first key, and speaks only RESP2. Subscribers get the messages of all shards.
// Its methods are safe for concurrent use.
type Proxy struct {
	Shards []*Server

	rules    ProxyRules
	listener net.Listener

	mu      sync.Mutex
	keyless []string
}

// ProxyRules select the behavior of a [Proxy].
type ProxyRules struct {
	// Keyless is the treatment of scripts that name no key.
	Keyless KeylessRule
	// CrossSlot rejects a script whose keys are in several slots. Without it, such a
	// script runs on the shard of its first key.
	CrossSlot bool
	// Envoy imitates the redis_proxy filter of Envoy 1.40 with enable_hashtagging.
	Envoy bool
	// Reject, if not nil, is called with each command, whose name is in lower case.
	// A result other than "" is sent as an error reply.
	Reject func(command []string) Error
}

// A KeylessRule says what a [Proxy] does with a script that names no key.
type KeylessRule int

const (
	KeylessRefused KeylessRule = iota // reply with an error
	KeylessToOne                      // send it, and SCRIPT too, to the first shard only
	KeylessToAll                      // send it to every shard
)

// ProxyModes returns the rules of the common kinds of proxy, by name.
func ProxyModes() map[string]ProxyRules {
	return map[string]ProxyRules{
		"keyless-refused": {Keyless: KeylessRefused, CrossSlot: true},
		"keyless-to-one":  {Keyless: KeylessToOne},
		"first-key":       {Keyless: KeylessToAll},
		"crossslot":       {Keyless: KeylessToAll, CrossSlot: true},
		"envoy":           {Envoy: true},
	}
}

// StartProxy starts n default servers and a proxy in front of them.
func StartProxy(tb testing.TB, rules ProxyRules, n int) *Proxy {
	tb.Helper()
	shards := make([]*Server, n)
	for i := range shards {
		shards[i] = Start(tb, Spec{})
	}
	return NewProxy(tb, rules, shards...)
}

// NewProxy starts a proxy in front of the given servers. It is closed when the
// test ends.
func NewProxy(tb testing.TB, rules ProxyRules, shards ...*Server) *Proxy {
	tb.Helper()
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		tb.Fatal(err)
	}
	p := &Proxy{Shards: shards, rules: rules, listener: listener}
	closed := make(chan struct{})
	var wg sync.WaitGroup
	wg.Go(func() {
		for {
			client, err := listener.Accept()
			if err != nil {
				return
			}
			wg.Go(func() { p.serve(client, closed) })
		}
	})
	tb.Cleanup(func() {
		listener.Close()
		close(closed)
		wg.Wait()
	})
	return p
}

// Addr returns the address that clients dial.
func (p *Proxy) Addr() string { return p.listener.Addr().String() }

// URL returns the proxy's redis URL.
func (p *Proxy) URL() string { return "redis://" + p.Addr() }

// Shard returns the server that has key.
func (p *Proxy) Shard(key string) *Server { return p.Shards[p.shardIndex(key)] }

func (p *Proxy) shardIndex(key string) int { return keySlot(key) * len(p.Shards) / slots }

// KeylessScripts returns the text or hash of each script that a client has sent
// without a key.
func (p *Proxy) KeylessScripts() []string {
	p.mu.Lock()
	defer p.mu.Unlock()
	return slices.Clone(p.keyless)
}

func (p *Proxy) recordKeyless(script string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.keyless = append(p.keyless, script)
}
