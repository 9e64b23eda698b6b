// Package agentcmd implements "holdfast agent". Package [agent] is its HTTP API.
package agentcmd

import (
	"context"
	"crypto/rand"
	"log/slog"
	"os"
	"runtime/debug"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/agent"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/cmdline"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/connect"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/daemon"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/exit"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/help"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/output"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/proc"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/serve"
	"github.com/holdfast-go/holdfast/internal/storeurl"
	"github.com/holdfast-go/holdfast/internal/usertext"
)

const (
	envAgent, envToken = "HOLDFAST_AGENT", "HOLDFAST_AGENT_TOKEN"

	minTokenLength = 16
	drainPoll      = 50 * time.Millisecond

	quietGCPercent = 50  // An agent beside each program should be small, and has little garbage to collect.
	busyGCPercent  = 100 // With 50, a busy agent would spend up to a quarter of its time on that.
)

// agentServer implements "holdfast agent".
type agentServer struct {
	connect.Command
	config         serve.Config
	private        bool
	reaper         bool
	token, version string
	program        proc.Spec // without Args for --listen

	store *daemon.Store
	agent *agent.Agent
	sigs  chan os.Signal

	child   *proc.Child   // nil if the command could not be started
	started chan struct{} // closed when child is set
}

// NewAgent returns the subcommand agent.
func NewAgent(out *output.Printer) *cobra.Command {
	s := &agentServer{ForMachines: true, Out: out, started: make(chan struct{})}
	c := &cobra.Command{
		Use:     "agent [flags] [-- COMMAND [ARG...]]",
		Short:   "Keep locks for programs in Python, Node and other languages",
		Long:    agentHelp,
		Example: agentExamples,
		Annotations: map[string]string{
			cmdline.Operands: cmdline.CommandOnly,
			help.Notes:       agentNotes,
			help.SeeAlso:     "stores",
		},
		RunE: func(c *cobra.Command, args []string) error {
			s.version = c.Root().Version
			setGCPercent(quietGCPercent)
			if s.reaper {
				return runReaper()
			}
			if s.private {
				if len(args) > 0 || c.Flags().NFlag() > 1 {
					return exit.Usagef("--private cannot be used with other arguments")
				}
				return s.runPrivate()
			}
			if err := s.validate(c, args); err != nil {
				return exit.Wrap(err)
			}
			return exit.Wrap(s.run())
		},
	}
	s.Register(c)
	f := c.Flags()
	f.StringVar(&s.config.Addr, "listen", "", "listen on `HOST:PORT` instead of running a command")
	s.config.RegisterTLS(f)
	f.BoolVar(&s.private, "private", false, "serve only the parent process; the Python and Node clients use this")
	f.BoolVar(&s.reaper, "reaper", false, "start the agents of the parent process's worker threads")
	f.Lookup("reaper").Hidden = true
	return c
}

func (s *agentServer) validate(c *cobra.Command, args []string) (err error) {
	if err := s.Resolve(c); err != nil {
		return err
	}
	f := c.Flags()
	if len(args) > 0 {
		for _, name := range []string{"listen", "tls-cert", "tls-key", "allow-plaintext"} {
			if f.Changed(name) {
				return exit.Usagef("--%s cannot be used with a command, which gets a free loopback port; remove one of them", name)
			}
		}
		s.config.Addr, s.token, s.program.Args = "127.0.0.1:0", rand.Text(), args
		s.program.Path, err = proc.LookPath(args[0])
		return err
	}
	s.token = usertext.Clean(os.Getenv(envToken))
	switch store := storeurl.Lookup(s.URL()); {
	case !f.Changed("listen"):
		return exit.Usagef("missing command; use holdfast agent -- COMMAND, or --listen HOST:PORT")
	case store.Embedded || store.InProcess:
		return exit.Usagef("--listen needs a store with a server, because this one frees a killed agent's locks while its callers still work; " +
			"use --store URL, or holdfast agent -- COMMAND")
	case len(s.token) < minTokenLength || strings.ContainsFunc(s.token, func(r rune) bool { return r <= ' ' || r > '~' }):
		return exit.Usagef("--listen needs %s; set it to at least %d random ASCII characters without spaces, here and for the callers", envToken, minTokenLength)
	}
	return s.config.CheckTLS(f)
}

func (s *agentServer) run() (err error) {
	server, err := serve.ListenProtected(s.config)
	if err != nil {
		return err
	}
	defer server.Close()
	serving, stop := context.WithCancel(context.Background())
	handler, err := s.start(serving)
	if err != nil {
		stop()
		return err
	}
	s.sigs = proc.CatchSignals()
	defer s.closeStore()

	log := slog.New(slog.NewTextHandler(os.Stderr, nil)) // It escapes unprintable characters.
	served := make(chan error, 1)
	go func() {
		defer close(served)
		served <- server.Serve(serving, handler, log)
	}()
	defer func() { s.agent.Stop(); stop(); <-served }()
	url := strings.TrimSuffix(server.URL(), "/")
	if s.program.Args != nil {
		return s.runProgram(url)
	}
	s.Out.Infof("serving", "listening on %s%s", url, s.locationSuffix())
	return s.awaitStop(served)
}

// awaitStop returns when a signal has come and all leases have ended, or at a second signal.
func (s *agentServer) awaitStop(served <-chan error) error {
	var poll <-chan time.Time
	for {
		select {
		case err := <-served:
			return err
		case sig := <-s.sigs:
			if _, ok := proc.Terminating(sig); !ok {
				continue
			}
			if poll != nil {
				return nil
			}
			poll = s.beginDrain()
		case <-poll:
			if live, _ := s.agent.Leases(); live == 0 {
				return nil
			}
		}
	}
}

// beginDrain refuses new leases, and returns the times at which to look for remaining ones.
func (s *agentServer) beginDrain() <-chan time.Time {
	s.agent.Stop()
	if _, promised := s.agent.Leases(); promised > 0 {
		s.Out.Infof("stopping", "stopping; leases that stay until their release or their TTL: %d", promised)
	}
	return time.Tick(drainPoll)
}

// closeStore leaves remaining leases to expire. Closing a session could free them while their
// callers work. On SQLite, it is the exit that would free them, unless the agent is private.
func (s *agentServer) closeStore() {
	live, promised := s.agent.Leases()
	exitWouldFree := storeurl.Lookup(s.URL()).Embedded && !s.private
	switch {
	case live == 0:
		s.store.Close()
	case promised > 0 && exitWouldFree:
		closeWithoutReleases(s.Store.Client)
	}
}

// closeWithoutReleases closes a client of SQLite, which then keeps its locks until they expire.
func closeWithoutReleases(locks *holdfast.Client) {
	files := locks.Inherit()
	ended, end := context.WithCancel(context.Background())
	end()
	_ = locks.Close(ended) // Its error counts those locks.
	// If the database is busy, the store keeps the file whose closing shows this process's death.
	for _, f := range files {
		_ = os.Remove(f.Name())
	}
}

// setGCPercent yields to the operator's GOGC.
func setGCPercent(percent int) {
	if os.Getenv("GOGC") == "" {
		debug.SetGCPercent(percent)
	}
}
