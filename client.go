package holdfast

import (
	"cmp"
	"context"
	"os"
	"path/filepath"
	"time"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/access"
	"github.com/holdfast-go/holdfast/internal/deadlock"
	"github.com/holdfast-go/holdfast/internal/enclosing"
	"github.com/holdfast-go/holdfast/internal/engine"
	"github.com/holdfast-go/holdfast/internal/lockerr"
	"github.com/holdfast-go/holdfast/internal/onecommit"
	"github.com/holdfast-go/holdfast/internal/ownerid"
	"github.com/holdfast-go/holdfast/internal/record"
)

// A Client acquires locks in one store. It is safe for concurrent use. Open one client per store,
// share it, and close it when done.
//
// Its methods for the kinds of locks, such as [Client.Mutex], send no request. Their results have no
// state, and are safe for concurrent use. Nil options select the defaults. An invalid argument, or a
// kind that the store lacks, gives [ErrInvalid] at the first use.
//
// A client has a few goroutines, however many locks it holds. Elections, latches and, on some stores,
// waiting calls add one or two each.
type Client struct {
	engine  *engine.Engine
	records *record.Store
	waits   *deadlock.Store // nil if the store cannot keep waits
	store   driver.Store
	profile driver.Profile
	id      string
	opts    Options        // with defaults applied
	agent   deadlock.Agent // zero unless the client acquires locks for other processes

	enclosing       []*enclosing.Lock
	loggedDeadlocks deadlock.Repeats
	lookups         holderLookups

	//lint:ignore U1000 access.Of reaches it through a promoted method.
	insideField
}

// New returns a client for s. It sends no request, and returns [ErrInvalid] for invalid
// options. New is for store packages; programs call a store package's New or Open.
func New(s driver.Store, o *Options) (*Client, error) {
	if err := checkBuild(); err != nil {
		return nil, wrap("new client", "", err)
	}
	profile := s.Profile()
	opts, err := o.withDefaults(profile)
	if err != nil {
		return nil, wrap("new client", "", err)
	}
	c := &Client{store: s, profile: profile, id: ownerid.NewClientID(), opts: opts, enclosing: enclosing.Locks()}
	c.agent = *access.Of(&opts)
	if c.agent.Calls != nil {
		c.id = ownerid.NewAgentID()
	}
	cfg := engine.Config{ClientID: c.id, Timeout: opts.Timeout}
	if c.observed() {
		cfg.Observer = c.emitEngineEvent
	}
	c.engine = engine.New(s, cfg)
	c.records = record.NewStore(c.engine, s)
	*access.Of(c) = inside{Store: s, Engine: c.engine, Records: c.records, client: c}
	info := c.info()
	c.setUpDeadlocks(info)
	s.Attach(info, c.engine.Notify)
	if c.waits != nil && c.agent.Calls != nil {
		c.engine.GoUntilClose(func(ctx context.Context) { c.waits.RecordCalls(ctx, c.id[:8], c.agentCalls) })
	}
	return c, nil
}

// checkBuild rejects a program whose store or adapter comes from another commit than this package.
func checkBuild() error {
	if err := onecommit.Check(); err != nil {
		return lockerr.Invalid("%v; give all of them one version with: go get github.com/holdfast-go/holdfast/...@VERSION", err)
	}
	return nil
}

// checkOpened rejects a zero Client, and the nil one that a failed Open returns.
func (c *Client) checkOpened() error {
	if c == nil || c.engine == nil {
		return lockerr.Invalid("the client was never opened; check the error of Open or New")
	}
	return nil
}

// checkActive returns an error if ctx is done or the client is closed.
func (c *Client) checkActive(ctx context.Context) error {
	switch {
	case ctx.Err() != nil:
		return lockerr.FromContext(ctx)
	case c.engine.Closing():
		return ErrClosed
	}
	return nil
}

func (c *Client) isProxy() bool { return c.agent.PID != 0 }

func (c *Client) hostAndPID() (string, int) {
	host, _ := os.Hostname() // only displayed, so it may be empty
	if c.isProxy() {
		return host, c.agent.PID
	}
	return host, os.Getpid()
}

func (c *Client) info() driver.ClientInfo {
	host, pid := c.hostAndPID()
	program := cmp.Or(c.opts.Program, filepath.Base(os.Args[0]))
	if c.isProxy() {
		program = c.agent.Program
	} else if c.agent.Calls != nil {
		program += agentSuffix
	}
	return driver.ClientInfo{ID: c.id, Host: host, PID: pid, Program: program, Label: c.opts.Label, Started: time.Now(), Proxy: c.isProxy()}
}

// ID returns the UUID that prefixes all of the client's owner IDs.
func (c *Client) ID() string {
	if c == nil {
		return ""
	}
	return c.id
}

// Store returns the type of the store, such as "memory" or "sqlite".
func (c *Client) Store() string {
	if c == nil {
		return ""
	}
	return c.profile.Name
}

// Epoch returns the fencing epoch from Options.Epoch or the store's URL.
func (c *Client) Epoch() uint8 {
	if c == nil {
		return 0
	}
	return c.opts.Epoch
}

// TTL returns the TTL of a renewed lock that sets none; see Options.TTL.
func (c *Client) TTL() time.Duration {
	if c == nil {
		return defaultTTL
	}
	return cmp.Or(c.opts.TTL, defaultTTL)
}

// Inherit returns files to pass to a child process in exec.Cmd.ExtraFiles. If this
// process dies, its locks then stay held until the child exits or they expire. Inherit
// returns nil if the store does not detect process exits. Do not close the files.
//
// On Windows, make their handles inheritable with syscall.SetHandleInformation, and pass
// them in syscall.SysProcAttr.AdditionalInheritedHandles.
func (c *Client) Inherit() []*os.File {
	if c == nil {
		return nil
	}
	if s, ok := c.store.(driver.Inheritor); ok {
		return s.Inherit()
	}
	return nil
}

// Ping checks that the store replies, for use at startup and in health checks. It
// returns an error such as [ErrUnavailable] or [ErrRefused] if the store cannot grant
// locks, and [ErrClosed] once Close has been called. After the store's first reply,
// [Mutex.Lock] retries during outages; see MutexOptions.Patience.
func (c *Client) Ping(ctx context.Context) error {
	if err := c.checkOpened(); err != nil {
		return wrap("ping the store", "", err)
	}
	op := "ping the " + c.profile.Name + " store"
	if c.engine.Closing() {
		return wrap(op, "", ErrClosed)
	}
	start := time.Now()
	if err := c.engine.RequestLimit().RetryAny(ctx, c.store.Ping); err != nil {
		return wrap(op, "", requestError(ctx, lockerr.Explain(ctx, start, err)))
	}
	c.engine.MarkContacted()
	return nil
}

// Close shuts the client down. Waiting calls return [ErrClosed]. Leases end with that
// cause, but their locks stay held so that the holders have time to stop. Close waits
// until every lease is unlocked or past its deadline, finishes background releases and
// closes the store. If the store confirms none of those releases for Options.Timeout,
// their locks are left to expire.
//
// If ctx is done first, Close closes the store at once. It then returns ctx's error
// with the number of locks that are left to expire. Later calls wait for the first.
func (c *Client) Close(ctx context.Context) error {
	if err := c.checkOpened(); err != nil {
		return wrap("close", "", err)
	}
	return wrapContext(ctx, "close", "", c.engine.Close(ctx))
}
