// Package console serves a web console for the locks in a store: who holds them, who waits,
// the runs of jobs, deadlocks and the doctor's findings. It has the same data as JSON and as
// Prometheus metrics.
//
// A [Console] is a [net/http.Handler]. To mount it below the root, wrap it in
// [net/http.StripPrefix]. Its routes are:
//
//	/               the list of locks, with links to the other pages
//	/api/v1/locks   the list as JSON
//	/api/v1/lock    the holders, the queue and the timeline of the lock ?name=NAME
//	/api/v1/jobs    the jobs with their latest runs, and the replicas of their groups
//	/api/v1/doctor  the findings of holdfast.Client.Diagnose
//	/metrics        gauges for the whole store and for each job
//	/healthz        "ok" while the console runs
//
// Every route but /healthz and the login needs Options.Token, as a bearer token or through a
// browser's session.
//
// # Details of the pages
//
// A wait for a job counts as a problem only after an hour, and a wait for a leader never counts. To
// find another library's lock on Redis, search for the exact name. The timeline and the charts miss
// a lock that is held only between two refreshes, and start anew at a restart. Waiters are
// "unknown" if the store cannot count them.
//
// Overdue, failed and paused jobs come first, and the others are in the order of their crontab. To
// change several jobs, search for a pattern or choose a state, and use the buttons above the list.
//
// With Options.AllowRun, a job's page has a button that runs it, and shows the latest request for
// an hour, also one of "holdfast jobs --run".
//
// The console asks before a change, and changes nothing if the state has changed since it was
// shown. Each attempt is logged with its outcome and the visitor's address. Store passwords and
// full owner IDs are never shown. After a visitor has signed out, other consoles and a restarted
// console still accept a copy of the cookie.
package console

import (
	"cmp"
	"crypto/rand"
	"errors"
	"fmt"
	"log/slog"
	"net/url"
	"regexp"
	"strings"
	"time"
	"unicode"
	"unicode/utf8"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/console/internal/access"
	"github.com/holdfast-go/holdfast/console/internal/snapshot"
	"github.com/holdfast-go/holdfast/internal/admin"
)

// Options configures a [Console].
type Options struct {
	// Token admits programs and browsers. It must have at least 16 characters, unless NoAuth
	// is set. [NewToken] returns a suitable one.
	Token string

	// NoAuth admits every request. It is for a service that mounts the console behind its own
	// authentication. Token must then be empty.
	NoAuth bool

	// AllowRevoke lets visitors revoke holds, open latches, and pause, resume and reset jobs. By
	// default the console is read-only.
	AllowRevoke bool

	// AllowRun lets visitors ask the replicas of "holdfast cron" to run one of their jobs now. It
	// allows nothing else, and AllowRevoke does not include it.
	AllowRun bool

	// PublicURL is the address of the console in a browser, such as https://ops.example/locks/.
	// Set it behind a proxy that replaces the Host header or serves the console below a path.
	// Requests may arrive with or without that path.
	PublicURL string

	// Store describes the store in the header of each page, and must contain no secret. The
	// default is the type of the store, and the parts of its address that have a default.
	Store string

	// Refresh is how often the store is read and open pages are updated. The default is 2 s,
	// and the minimum is 100 ms. While no page is open, a store with many locks is read less often.
	Refresh time.Duration

	// Logger records each attempt to change the store, and when the store fails or recovers. The
	// default is slog.Default().
	Logger *slog.Logger
}

const (
	minToken       = 16
	defaultRefresh = 2 * time.Second
	minRefresh     = 100 * time.Millisecond
)

// A Console is the handler of the web console. It is safe for concurrent use.
type Console struct {
	locks  *holdfast.Client
	opts   Options
	reader *snapshot.Reader
	guard  *access.Guard // nil with NoAuth
	site   access.Site

	attempts attempts
}

// New returns a console for the store of locks. It reads the store in the background until
// [Console.Close], whether or not a page is open. An unreachable store is not an error; the
// console shows it. Invalid options are reported as [holdfast.ErrInvalid].
func New(locks *holdfast.Client, o *Options) (*Console, error) {
	c := &Console{locks: locks, opts: *cmp.Or(o, new(Options))}
	var siteErr error
	c.site, siteErr = access.ParseSite(c.opts.PublicURL)
	if err := cmp.Or(c.check(), siteErr); err != nil {
		return nil, fmt.Errorf("console: %w: %w", holdfast.ErrInvalid, err)
	}
	if !c.opts.NoAuth {
		c.guard = access.NewGuard(c.opts.Token, c.site)
	}
	c.opts.Store = hidePasswords(cmp.Or(c.opts.Store, strings.TrimSuffix(locks.Store()+", "+admin.Of(locks).Place(), ", ")))
	c.opts.Refresh = cmp.Or(c.opts.Refresh, defaultRefresh)
	c.opts.Logger = cmp.Or(c.opts.Logger, slog.Default())
	c.reader = snapshot.NewReader(locks, c.opts.Refresh, c.opts.Logger)
	return c, nil
}

func (c *Console) check() error {
	switch o := c.opts; {
	case c.locks.Store() == "":
		return errors.New("there is no client; pass the result of holdfast.Open")
	case o.NoAuth && o.Token != "":
		return errors.New("both Token and NoAuth are set; set one of them")
	case !o.NoAuth && utf8.RuneCountInString(o.Token) < minToken:
		return fmt.Errorf("the token has fewer than %d characters; use a longer, random one", minToken)
	case o.Token != strings.TrimSpace(o.Token) || strings.ContainsFunc(o.Token, unicode.IsControl):
		return errors.New("the token has a line break, a control character or a space at either end; remove it")
	case o.Refresh != 0 && o.Refresh < minRefresh:
		return fmt.Errorf("the refresh interval %v is too short; use at least %v", o.Refresh, minRefresh)
	}
	return nil
}

// hidePasswords protects a caller who passes the store's URL as its description.
func hidePasswords(store string) string {
	store = regexp.MustCompile(`(://[^:/@]*:).*@`).ReplaceAllString(store, "$1***@")
	return regexp.MustCompile(`(?i)(password=)[^&]*`).ReplaceAllString(store, "$1***")
}

// Close stops reading the store, and waits for its reads to end. Later requests get status
// 503. It does not close the client, and may be called more than once.
func (c *Console) Close() { c.reader.Close() }

// NewToken returns a random value for Options.Token.
func NewToken() string { return rand.Text() }

// LoginPath returns the link that signs a browser in. It is relative to the console's root and
// has no leading slash. It contains the token, so keep it out of logs.
func LoginPath(token string) string { return "login?token=" + url.QueryEscape(token) }
