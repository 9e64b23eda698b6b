package sqlitestore

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"os/user"
	"path/filepath"

	"github.com/holdfast-go/holdfast"
)

// systemDir is the default directory for locks shared between users.
const systemDir = "/var/lib/holdfast"

// Options configures a client. A nil *Options selects the defaults.
type Options struct {
	// Dir is the state directory, which is created if necessary. The default is
	// $XDG_STATE_HOME/holdfast, or else $HOME/.local/state/holdfast. With System, the
	// default is /var/lib/holdfast.
	Dir string
	// System shares the directory among the members of its group, or among all users if
	// its mode allows that. Any of them can revoke every lock in it. Without System, the
	// directory must be writable only by its owner.
	//
	// Only root can create /var/lib/holdfast, which then belongs to root's group. To
	// create it for another group, run:
	//
	//	install -d -m 2770 -g GROUP /var/lib/holdfast
	System bool
	// Client holds the options that are common to all stores.
	Client holdfast.Options
}

func init() { holdfast.Register("sqlite", Open) }

// New returns a client that stores its locks in a directory. The directory is not
// opened until the first request.
func New(o *Options) (*holdfast.Client, error) {
	s, err := NewStore(o)
	if err != nil {
		return nil, err
	}
	if o == nil {
		o = &Options{}
	}
	return holdfast.New(s, &o.Client)
}

// Open returns a client for a URL. It pings the store unless o.NoPing is set.
//
//	sqlite:                   the user's own state directory
//	sqlite:/path/to/dir       the given directory, absolute or relative
//	sqlite:?system=true       the directory shared by the machine's users
//	sqlite:/path?system=true  the given directory, shared by its group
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
	s.dir.fromURL = true
	c, err := holdfast.New(s, o)
	if err != nil {
		return nil, err
	}
	if o != nil && o.NoPing {
		return c, nil
	}
	if err := c.Ping(ctx); err != nil {
		_ = c.Close(ctx)
		return nil, err
	}
	return c, nil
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
	if d.shared {
		return "this machine, folder " + d.path, nil
	}
	return "user " + userName() + ", folder " + d.path, nil
}

func userName() string {
	if u, err := user.Current(); err == nil {
		return u.Username
	}
	return fmt.Sprint(os.Geteuid())
}

// stateDir returns the directory that o selects.
func (o *Options) stateDir() (stateDir, error) {
	if o == nil {
		o = &Options{}
	}
	dir := o.Dir
	if o.System {
		dir = cmp.Or(dir, systemDir)
	}
	if dir == "" {
		var err error
		if dir, err = userDir(); err != nil {
			return stateDir{}, err
		}
	}
	abs, err := filepath.Abs(dir)
	if err != nil {
		return stateDir{}, fmt.Errorf("%w: directory %q: %w; use an absolute path", holdfast.ErrInvalid, dir, err)
	}
	return stateDir{path: abs, shared: o.System, isDefault: o.Dir == "" && !o.System}, nil
}
