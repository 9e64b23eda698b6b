package holdfast

import (
	"context"
	"maps"
	"slices"
	"strconv"
	"strings"
	"sync"

	"github.com/holdfast-go/holdfast/internal/lockerr"
	"github.com/holdfast-go/holdfast/internal/storeurl"
)

// An Opener opens a client for a store URL. Store packages pass one to [Register].
type Opener func(ctx context.Context, url string, o *Options) (*Client, error)

var (
	openersMu sync.Mutex
	openers   = make(map[string]Opener) // by scheme
)

// Register makes a URL scheme available to [Open]. Store packages call it from init. It
// panics if the scheme is already registered.
func Register(scheme string, open Opener) {
	openersMu.Lock()
	defer openersMu.Unlock()
	if _, ok := openers[scheme]; ok {
		panic("holdfast: scheme " + scheme + " is registered twice")
	}
	openers[scheme] = open
}

// storePackages maps schemes to packages, so that an error can name a missing import.
var storePackages = map[string]string{
	"memory":          "memstore",
	"redis":           "redisstore",
	"redis+cluster":   "redisstore",
	"redis+sentinel":  "redisstore",
	"redis+unix":      "redisstore",
	"rediss":          "redisstore",
	"rediss+cluster":  "redisstore",
	"rediss+sentinel": "redisstore",
	"redlock":         "redisstore",
	"redlocks":        "redisstore",
	"sqlite":          "sqlitestore",
}

// Open connects to the store at url and, unless Options.NoPing is set, checks that it
// replies. The context limits only this call. An invalid URL or option is reported as
// [ErrInvalid]. The program must import the store's package:
//
//	import _ "github.com/holdfast-go/holdfast/store/sqlitestore"
func Open(ctx context.Context, url string, o *Options) (*Client, error) {
	open, err := findOpener(url)
	if err != nil {
		return nil, wrap("open store", "", err)
	}
	c, err := open(ctx, url, o)
	if err == nil {
		return c, nil
	}
	name := storeurl.Redact(url)
	if strings.Contains(err.Error(), strconv.Quote(url)) {
		name = "" // do not name the store twice
	}
	return nil, wrap("open store", name, err)
}

func findOpener(url string) (Opener, error) {
	scheme, rest, ok := strings.Cut(url, ":")
	if !ok || scheme == "" {
		return nil, notAURL(url)
	}
	openersMu.Lock()
	defer openersMu.Unlock()
	if open := openers[scheme]; open != nil {
		return open, nil
	}
	if _, err := strconv.ParseUint(rest, 10, 16); err == nil { // HOST:PORT
		return nil, notAURL(url)
	}
	const stores = "github.com/holdfast-go/holdfast/store"
	if pkg := storePackages[scheme]; pkg != "" {
		return nil, lockerr.Invalid("URL scheme %q is not registered; import _ %q", scheme, stores+"/"+pkg)
	}
	if len(openers) == 0 {
		return nil, lockerr.Invalid("unknown URL scheme %q; import a package from %s", scheme, stores)
	}
	return nil, lockerr.Invalid("unknown URL scheme %q; use one of %s", scheme, strings.Join(slices.Sorted(maps.Keys(openers)), ", "))
}

func notAURL(s string) error {
	return lockerr.Invalid("%q is not a store URL; use a form such as redis://HOST:PORT or sqlite:/DIRECTORY", storeurl.Redact(s))
}
