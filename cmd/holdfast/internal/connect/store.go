// Package connect selects and opens the store of a subcommand.
package connect

import (
	"cmp"
	"context"
	"errors"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/exit"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/output"
	"github.com/holdfast-go/holdfast/internal/admin"
	"github.com/holdfast-go/holdfast/internal/storeurl"
	"github.com/holdfast-go/holdfast/store/sqlitestore"
)

// CloseTimeout limits closing a store, and other requests just before the process exits.
const CloseTimeout = 3 * time.Second

// Store is an open store and its description for messages.
type Store struct {
	Client *holdfast.Client
	Scope  string // the user and directory of a SQLite store, or ""

	displayURL string // without secrets
	namesPlace bool   // the URL leaves nothing to defaults
	warnings   []string
}

// Open connects to the store. It leaves the warnings for the caller to print,
// so that a nested run does not repeat those of the outer run. It sets no time limit:
// each store ends its Ping as the URL says.
func Open(ctx context.Context, f *Flags, out *output.Printer, o holdfast.Options) (*Store, error) {
	url := f.URL()
	if storeurl.Lookup(url).InProcess && !f.Private {
		return nil, exit.Usagef("the memory: store excludes no other process; use sqlite: for the locks of this machine")
	}
	s := &Store{displayURL: storeurl.Display(url), namesPlace: storeurl.NamesPlace(url), warnings: f.Warnings()}
	if o.Observer == nil {
		o.Observer = NewObserver(out)
	}
	client, err := holdfast.Open(ctx, withSessionTimeout(url, f.SessionTimeout), &o)
	if err != nil {
		return nil, err
	}
	s.Client, s.Scope = client, embeddedScope(url)
	if o.NoPing && mayConnectSlowly(url) {
		// Only Ping waits for a connection beyond the timeout of a request. A store that replies
		// but cannot grant locks can still be inspected.
		if err := client.Ping(ctx); errors.Is(err, holdfast.ErrUnavailable) && !errors.Is(err, holdfast.ErrNoQuorum) {
			s.Close()
			return nil, err
		}
	}
	return s, nil
}

// mayConnectSlowly reports whether url lets connecting outlast a request: it has a limit of
// its own for that, or several hosts to try in turn.
func mayConnectSlowly(url string) bool {
	u, err := storeurl.ParseServer(url)
	if err != nil {
		return false
	}
	inTurn := len(u.Hosts) > 1 && !storeurl.Lookup(url).Quorum
	return inTurn || u.Has("connect_timeout") || u.Has("dial_timeout")
}

// PrintWarnings prints [Flags.Warnings], unless out is quiet.
func (s *Store) PrintWarnings(out *output.Printer) {
	for _, text := range s.warnings {
		if !out.Quiet {
			out.WarnOnce(text)
		}
	}
}

// Close closes the client. The caller releases its lock first.
func (s *Store) Close() {
	ctx, cancel := context.WithTimeout(context.Background(), CloseTimeout)
	defer cancel()
	s.Client.Close(ctx)
}

// Location identifies the store in output.
func (s *Store) Location() string {
	if place := admin.Of(s.Client).Place(); place != "" && !s.namesPlace {
		return s.Address() + ", " + place
	}
	return s.Address()
}

// Address is like Location without what the defaults resolved to, for which JSON has its own field.
func (s *Store) Address() string { return cmp.Or(s.Scope, s.displayURL) }

// LocationSuffix formats the location for the end of a message.
func (s *Store) LocationSuffix() string { return " [" + s.Location() + "]" }

// ListsPartially reports whether a listing can miss holds.
func (s *Store) ListsPartially() bool { return storeurl.Lookup(s.displayURL).PartialList }

// embeddedScope describes the user and directory of a SQLite store. It returns ""
// for other stores.
func embeddedScope(url string) string {
	if !storeurl.Lookup(url).Embedded {
		return ""
	}
	scope, err := sqlitestore.Describe(url)
	if err != nil {
		return "" // Open reports the error.
	}
	return scope
}

// MarkUnknown gives an update that may have been applied its own exit code.
func MarkUnknown(err error) error {
	if errors.Is(err, holdfast.ErrUnknown) {
		return &exit.Error{Code: exit.Unknown, Err: err}
	}
	return err
}
