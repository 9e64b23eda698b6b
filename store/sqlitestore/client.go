package sqlitestore

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"os/user"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/store/internal/storeutil"
	"github.com/holdfast-go/holdfast/store/sqlitestore/internal/statedir"
)

// Options configures a client. A nil *Options selects the defaults.
type Options struct {
	// Dir is the state directory, which is created if necessary. The default is
	// $HOME/.local/state/holdfast, or in some cases $XDG_STATE_HOME/holdfast. With System, the
	// default is /var/lib/holdfast. On Windows, the defaults are %LOCALAPPDATA%\holdfast
	// and %ProgramData%\holdfast.
	Dir string
	// System shares the directory among the members of its group, or among all users if
	// its mode allows that. Any of them can revoke every lock in it. Without System, the
	// directory must be writable only by its owner.
	//
	// Only root can create /var/lib/holdfast, which then belongs to root's group. To
	// create it for another group, run:
	//
	//	install -d -m 2770 -g GROUP /var/lib/holdfast
	//
	// On Windows, the directory's access control list decides who shares it.
	System bool
	// Client holds the options that are common to all stores.
	Client holdfast.Options
}

func init() { holdfast.Register("sqlite", Open) }

// New returns a client that stores its locks in a directory. The directory is not
// opened until the first request. Open one client, share it, and close it when done.
func New(o *Options) (*holdfast.Client, error) {
	s, err := NewStore(o)
	if err != nil {
		return nil, err
	}
	return holdfast.New(s, &cmp.Or(o, &Options{}).Client)
}

// Open returns a client for a URL. It pings the store unless o.NoPing is set.
//
//	sqlite:                   the user's own state directory
//	sqlite:/path/to/dir       the given directory
//	sqlite:?system=true       the directory shared by the machine's users
//	sqlite:/path?system=true  the given directory, shared by its group
//	sqlite:C:\path\to\dir     the given directory on Windows
//
// The path may be percent-encoded; "?", "#" and "%" must be. The client is safe for
// concurrent use. ctx applies only to opening it.
func Open(ctx context.Context, url string, o *holdfast.Options) (*holdfast.Client, error) {
	opts, err := parseURL(url)
	if err != nil {
		return nil, err
	}
	s, err := NewStore(opts)
	if err != nil {
		return nil, err
	}
	s.dir.FromURL = true
	return storeutil.Open(ctx, s, new(storeutil.ClientOptions(url, o)))
}

// Describe returns the scope of a URL's locks, such as "user ann, folder
// /home/ann/.local/state/holdfast".
func Describe(url string) (string, error) {
	o, err := parseURL(url)
	if err != nil {
		return "", err
	}
	d, err := o.stateDir()
	if err != nil {
		return "", err
	}
	if d.Shared {
		return "this machine, folder " + d.Path, nil
	}
	return "user " + userName() + ", folder " + d.Path, nil
}

func userName() string {
	if u, err := user.Current(); err == nil {
		return u.Username
	}
	return fmt.Sprint(os.Geteuid())
}

// stateDir returns the directory that o selects.
func (o *Options) stateDir() (statedir.Dir, error) {
	o = cmp.Or(o, &Options{})
	return statedir.Select(o.Dir, o.System)
}
