package memstore

import (
	"cmp"
	"context"
	"fmt"
	"strings"
	"sync"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/access"
	"github.com/holdfast-go/holdfast/internal/storeurl"
	"github.com/holdfast-go/holdfast/store/internal/storeutil"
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
	return holdfast.New(server.Store(), &cmp.Or(o, &Options{}).Client)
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
	o = new(storeutil.ClientOptions(rawURL, o))
	server := NewServer()
	if name != "" {
		shared, _ := namedServers.LoadOrStore(name, server)
		server = shared.(*Server)
	} else if access.Of(o).Serves() { // The tests of a client use one agent after another, and may fence one database.
		server.purgedToken = time.Now().UnixMicro()
	}
	return storeutil.Open(ctx, server.Store(), o)
}

// namedServers has the shared *Server of each name.
var namedServers sync.Map

func init() { holdfast.Register("memory", Open) }

// parseURL returns the server name in a memory: URL.
func parseURL(rawURL string) (string, error) {
	u, err := storeurl.ParseLocal(rawURL, "memory")
	if err != nil {
		return "", err
	}
	if _, rest, _ := strings.Cut(rawURL, ":"); strings.HasPrefix(rest, "/") || len(u.Params) > 0 {
		return "", fmt.Errorf("%w: a memory store URL takes only a name, with no path and no parameters but epoch and ttl; use memory:NAME", holdfast.ErrInvalid)
	}
	return u.Path, nil
}
