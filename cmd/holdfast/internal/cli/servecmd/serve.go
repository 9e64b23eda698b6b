// Package servecmd implements "holdfast serve". Package [serve] is its HTTP server.
package servecmd

import (
	"context"
	"log/slog"
	"os"
	"os/signal"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/cmdline"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/connect"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/demo"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/exit"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/help"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/output"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/proc"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/serve"
	"github.com/holdfast-go/holdfast/console"
	"github.com/holdfast-go/holdfast/internal/usertext"
)

const defaultListen = "127.0.0.1:7420"

// consoleServer implements "holdfast serve".
type consoleServer struct {
	connect.Command
	config                serve.Config
	allowRevoke, allowRun bool
	demo                  bool
	refresh               time.Duration
	publicURL, token      string
	randomToken           bool
}

// NewServe returns the subcommand serve.
func NewServe(out *output.Printer) *cobra.Command {
	s := &consoleServer{Out: out}
	c := &cobra.Command{
		Use:     "serve [flags]",
		Short:   "Serve a web console that shows the locks",
		Long:    serveHelp,
		Example: serveExamples,
		Annotations: map[string]string{
			help.Notes:   serveNotes,
			help.SeeAlso: "stores console",
		},
		Args:              cmdline.RejectArgs,
		ValidArgsFunction: cobra.NoFileCompletions,
		RunE:              func(c *cobra.Command, _ []string) error { return exit.Wrap(s.run(c)) },
	}
	s.Register(c)
	f := c.Flags()
	f.StringVar(&s.config.Addr, "listen", defaultListen, "listen on `HOST:PORT`; port 0 selects a free one")
	f.StringVar(&s.publicURL, "public-url", "", "behind a proxy, the `URL` that browsers use, with its path")
	f.BoolVar(&s.allowRevoke, "allow-revoke", false, "let visitors revoke holds, open latches, and pause and reset jobs")
	f.BoolVar(&s.allowRun, "allow-run", false, "let visitors run a job of holdfast cron now")
	f.Var(cmdline.Duration(&s.refresh), "refresh", "time between two reads of the store (default 2s)")
	s.config.RegisterTLS(f)
	f.BoolVar(&s.demo, "demo", false, "show example workers on a memory store")
	return c
}

func (s *consoleServer) validate(c *cobra.Command) (err error) {
	f := c.Flags()
	switch {
	case s.demo && (f.Changed("store") || s.System):
		return exit.Usagef("--demo has its own store; remove --store and --system")
	case s.demo && !f.Changed("allow-revoke"):
		s.allowRevoke = true
	}
	if err := s.config.CheckTLS(f); err != nil {
		return err
	}
	s.publicURL = usertext.Value(s.publicURL)
	if s.token, s.randomToken, err = serve.Token(); err != nil {
		return err
	}
	if s.demo {
		s.Out.Quiet = s.Quiet
		return nil
	}
	return s.Resolve(c)
}

func (s *consoleServer) run(c *cobra.Command) error {
	if err := s.validate(c); err != nil {
		return err
	}
	sigs := proc.CatchSignals()
	ctx, stop := proc.CancelOnSignal(sigs)
	defer stop()
	context.AfterFunc(ctx, func() { signal.Stop(sigs) }) // A second signal does not wait for requests.

	server, err := serve.ListenProtected(s.config)
	if err != nil {
		return err
	}
	defer server.Close()
	if !s.demo {
		return s.WithStore(ctx, func() error { return s.serve(ctx, server, s.Store.Client, s.Store.Location()) })
	}
	workers, err := demo.Start()
	if err != nil {
		return err
	}
	defer workers.Close()
	return s.serve(ctx, server, workers.Client, "demo, in memory")
}

// serve prints the link and serves the console until ctx is done.
func (s *consoleServer) serve(ctx context.Context, server *serve.Server, locks *holdfast.Client, location string) error {
	log := slog.New(slog.NewTextHandler(os.Stderr, nil)) // It escapes unprintable characters.
	handler, err := console.New(locks, &console.Options{
		Token: s.token, AllowRevoke: s.allowRevoke, AllowRun: s.allowRun,
		PublicURL: s.publicURL, Store: location, Refresh: s.refresh, Logger: log,
	})
	if err != nil {
		return &exit.Error{Code: exit.Usage, Err: err}
	}
	defer handler.Close()

	link, login := server.URL(), "log in with the token in "+serve.EnvToken
	if s.publicURL != "" {
		link = strings.TrimSuffix(s.publicURL, "/") + "/"
	}
	if s.randomToken {
		link, login = link+console.LoginPath(s.token), "open this link to log in"
	}
	s.Out.Infof("serving", "listening on %s, %s [%s]", server.Addr(), s.mode(), location)
	s.Out.Infof("serving", "%s:", login)
	if err := output.Write(link + "\n"); err != nil {
		return err
	}
	return server.Serve(ctx, handler, log)
}

// mode says what visitors may do.
func (s *consoleServer) mode() string {
	switch {
	case s.allowRevoke && s.allowRun:
		return "revoking and running jobs allowed"
	case s.allowRevoke:
		return "revoking allowed"
	case s.allowRun:
		return "running jobs allowed"
	}
	return "read-only"
}
