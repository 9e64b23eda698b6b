package holdfast

import (
	"context"
	"errors"
	"maps"
	"slices"
	"strings"
	"sync"

	"github.com/holdfast-go/holdfast/internal/lockerr"
	"github.com/holdfast-go/holdfast/internal/storeurl"
	"github.com/holdfast-go/holdfast/internal/usertext"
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

// Open connects to the store at url and, unless Options.NoPing is set, checks that it replies. The
// context limits only this call. An invalid URL or option is reported as [ErrInvalid]. White space
// around the URL and the case of its scheme are ignored. The program must import the store's package:
//
//	import _ "github.com/holdfast-go/holdfast/store/sqlitestore"
//
// With several servers, Open and Ping can take longer than Options.Timeout, because each server gets
// its own. To stop sooner, use the context.
//
// An error never quotes a malformed URL, and shows no secret of a valid one.
func Open(ctx context.Context, url string, o *Options) (*Client, error) {
	if err := checkBuild(); err != nil { // before the opener creates or migrates anything
		return nil, wrap("open store", "", err)
	}
	open, cleanURL, err := findOpener(url)
	if err != nil {
		return nil, wrap("open store", "", err)
	}
	c, err := open(ctx, cleanURL, o)
	switch {
	case err == nil:
		return c, nil
	case errors.Is(err, ErrInvalid): // Any part of a rejected URL could be a password.
		return nil, wrap("open store", "", err)
	}
	return nil, wrap("open store", storeurl.Redact(url), err)
}

// findOpener returns the opener for url, and url with the scheme as it was registered.
// The syntax of the rest is up to the opener.
func findOpener(url string) (Opener, string, error) {
	openersMu.Lock()
	defer openersMu.Unlock()
	if written, rest, ok := strings.Cut(usertext.Clean(url), ":"); ok {
		for _, name := range []string{written, strings.ToLower(written)} {
			if open := openers[name]; open != nil && name != "" {
				return open, name + ":" + rest, nil
			}
		}
	}
	scheme, rest := storeurl.Cut(url)
	const stores = "github.com/holdfast-go/holdfast/store"
	switch pkg := storeurl.Package(scheme); {
	case scheme == "":
		return nil, "", storeurl.CheckScheme(url)
	case openers[scheme] != nil:
		return openers[scheme], scheme + ":" + rest, nil
	case pkg != "":
		return nil, "", lockerr.Invalid("URL scheme %q is not registered; import _ %q", scheme, stores+"/"+pkg)
	case len(openers) == 0:
		return nil, "", lockerr.Invalid("unknown URL scheme %q; import a package from %s", scheme, stores)
	}
	return nil, "", lockerr.Invalid("unknown URL scheme %q; use one of %s", scheme, strings.Join(slices.Sorted(maps.Keys(openers)), ", "))
}
