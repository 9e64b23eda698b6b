package cli

import (
	"context"
	"errors"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/output"
	"github.com/holdfast-go/holdfast/internal/storeurl"
	"github.com/holdfast-go/holdfast/store/sqlitestore"
)

const (
	envStore     = "HOLDFAST_STORE"
	defaultStore = "sqlite:"
	systemStore  = "sqlite:?system=true"

	minOpenTime  = 5 * time.Second // for the store's first reply, however short --wait is
	busyTimeout  = time.Minute     // for a run whose SQLite store or machine is busy
	closeTimeout = 3 * time.Second // for closing, and for other requests just before exit
)

// store is an open store and its description for messages.
type store struct {
	client     *holdfast.Client
	displayURL string // without secrets
	scope      string // the user and directory of an embedded store, or ""
	warnings   []storeWarning
}

// openStore connects to the store. It leaves the warnings for the caller to print,
// so that a nested run does not repeat those of the outer run. It sets no time limit:
// each store ends its Ping as the URL says.
func openStore(ctx context.Context, f *storeFlags, out *output.Printer, o holdfast.Options) (*store, error) {
	url := f.url()
	s := &store{displayURL: storeurl.Display(url)}
	s.warnings = f.warnings(s.displayURL)
	if storeurl.HasPassword(url) {
		f.warnAboutPassword(out)
	}
	if o.Observer == nil {
		o.Observer = newObserver(out)
	}
	client, err := holdfast.Open(ctx, withSessionTimeout(url, f.sessionTimeout), &o)
	if err != nil {
		return nil, err
	}
	s.client, s.scope = client, embeddedScope(url)
	if o.NoPing && mayConnectSlowly(url) {
		// Only Ping waits for a connection beyond the timeout of a request. A store that replies
		// but cannot grant locks can still be inspected.
		if err := client.Ping(ctx); errors.Is(err, holdfast.ErrUnavailable) && !errors.Is(err, holdfast.ErrNoQuorum) {
			s.close()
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

func (s *store) printWarnings(out *output.Printer) {
	for _, warning := range s.warnings {
		if warning.always || !out.Quiet {
			out.WarnOnce(warning.text)
		}
	}
}

// close closes the client. The caller releases its lock first.
func (s *store) close() {
	ctx, cancel := context.WithTimeout(context.Background(), closeTimeout)
	defer cancel()
	s.client.Close(ctx)
}

// listsPartially reports whether a listing can miss holds.
func (s *store) listsPartially() bool { return storeurl.Lookup(s.displayURL).PartialList }

// url returns the URL of the selected store, including its secrets.
func (f *storeFlags) url() string {
	switch {
	case f.system:
		return systemStore
	case f.store == "":
		return defaultStore
	}
	return f.store
}

func (f *storeFlags) warnAboutPassword(out *output.Printer) {
	if f.storeFromFlag && !out.Quiet {
		out.WarnOnce("the password in --store is visible in the process list; set HOLDFAST_STORE instead")
	}
}

// embeddedScope describes the user and directory of an embedded store. It returns ""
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
