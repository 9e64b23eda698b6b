package agentcmd

import (
	"context"
	"net/http"
	"slices"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promhttp"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/agent"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/connect"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/daemon"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/locker"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/wait"
	"github.com/holdfast-go/holdfast/internal/admin"
	"github.com/holdfast-go/holdfast/internal/deadlock"
	"github.com/holdfast-go/holdfast/internal/storeurl"
	"github.com/holdfast-go/holdfast/monitor/prommonitor"
)

// start creates the agent, and returns its API beside the probes and the metrics, which need no token.
func (s *agentServer) start(ctx context.Context) (http.Handler, error) {
	s.newAgent()
	registry := prometheus.NewRegistry()
	metrics := prommonitor.New(&prommonitor.Options{Registerer: registry})
	o := holdfast.Options{Monitors: []holdfast.Monitor{s.agent.Monitor(metrics)}}
	if s.program.Args != nil {
		o.Label = locker.ProgramName(s.program.Args)
	}
	if err := s.open(ctx, *admin.AsAgent(o, deadlock.Agent{Calls: s.agent.Calls})); err != nil {
		return nil, err
	}
	for _, text := range s.warnings() {
		s.Out.WarnOnce(text)
	}
	mux := s.store.Probes(s.agent.Accepting(), s.Out)
	mux.Handle("GET /metrics", promhttp.HandlerFor(registry, promhttp.HandlerOpts{}))
	api := s.agent.Handler(s.token)
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if slices.Contains([]string{"/healthz", "/readyz", "/metrics"}, r.URL.Path) {
			mux.ServeHTTP(w, r)
		} else {
			api.ServeHTTP(w, r)
		}
	}), nil
}

func (s *agentServer) warnings() []string {
	if s.Quiet {
		return nil
	}
	return s.Warnings()
}

func (s *agentServer) newAgent() {
	c := agent.Config{
		Locks:   func() (*holdfast.Client, error) { return s.store.Client() },
		Warn:    func(text string) { s.Out.Printf("warning", "%s", text) },
		OnBusy:  func() { go setGCPercent(busyGCPercent) },
		Version: s.version, Private: s.private,
	}
	if s.program.Args == nil { // A command shares the agent's standard error, which has them already.
		c.Warnings = s.warnings()
	} else {
		c.IsDescendant = s.isDescendant
	}
	s.agent = agent.New(c)
}

// open makes the first attempt to open the store. After an outage, it goes on trying until ctx is done.
func (s *agentServer) open(ctx context.Context, o holdfast.Options) (err error) {
	open := daemon.Connect
	if s.private { // Its first call follows at once, and gets any refusal.
		open = connect.Open
	}
	s.store = daemon.Open(ctx, func() (*connect.Store, error) { return open(ctx, &s.Flags, s.Out, o) })
	// A command can inherit the files of a SQLite store only if that is open.
	if s.Store, err = s.store.Opened(); err != nil && wait.IsOutage(err) && !storeurl.Lookup(s.URL()).Embedded {
		s.Out.Warnf("%v; calls fail until the store replies", err)
		return nil
	}
	return err
}

func (s *agentServer) locationSuffix() string {
	if s.Store == nil {
		return " [" + s.Address() + "]"
	}
	return s.Store.LocationSuffix()
}
