package memstore

import (
	"context"
	"fmt"
	"net/url"
	"strings"
	"sync"

	"github.com/holdfast-go/holdfast"
)

// Options configures a client. A nil *Options selects the defaults.
type Options struct {
	// Client holds the options that are common to all stores.
	Client holdfast.Options
}

// New returns a client for the locks on server. If server is nil, the client uses a
// private Server.
func New(server *Server, o *Options) (*holdfast.Client, error) {
	if server == nil {
		server = NewServer()
	}
	if o == nil {
		o = &Options{}
	}
	return holdfast.New(server.Store(), &o.Client)
}

// Open returns a client for a URL. "memory:" creates a private Server. "memory:NAME"
// selects a Server that is shared by name within the process and lives until the
// process exits.
func Open(ctx context.Context, rawURL string, o *holdfast.Options) (*holdfast.Client, error) {
	if err := ctx.Err(); err != nil {
		return nil, err
	}
	name, err := parseURL(rawURL)
	if err != nil {
		return nil, err
	}
	if name == "" {
		return holdfast.New(NewServer().Store(), o)
	}
	return holdfast.New(namedServer(name).Store(), o)
}

func init() { holdfast.Register("memory", Open) }

// parseURL returns the server name in a memory: URL.
func parseURL(rawURL string) (string, error) {
	u, err := url.Parse(rawURL)
	if err != nil || u.Scheme != "memory" {
		return "", fmt.Errorf("%w: %q is not a memory store URL; use memory: or memory:NAME", holdfast.ErrInvalid, rawURL)
	}
	name, err := url.PathUnescape(u.Opaque)
	if rest := strings.TrimPrefix(rawURL, u.Scheme+":"+u.Opaque); err != nil || rest != "" {
		return "", fmt.Errorf("%w: %q: a memory store URL takes only a name, with no path, host or parameters; use memory: or memory:NAME", holdfast.ErrInvalid, rawURL)
	}
	return name, nil
}

var namedServers = struct {
	sync.Mutex // guards m
	m          map[string]*Server
}{m: map[string]*Server{}}

// namedServer returns the shared Server for name, creating it if necessary.
func namedServer(name string) *Server {
	namedServers.Lock()
	defer namedServers.Unlock()
	if namedServers.m[name] == nil {
		namedServers.m[name] = NewServer()
	}
	return namedServers.m[name]
}
