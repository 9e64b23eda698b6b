//go:build unix

package croncmd

import (
	"context"
	"log/slog"
	"net/http"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/connect"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/serve"
)

// serveHealth implements --listen. A replica whose file is in doubt is not ready, so that a deployment
// keeps the old ones.
func (cmd *command) serveHealth(running context.Context, s store, inDoubt func() bool) (stop func(), err error) {
	if cmd.listen == "" {
		return func() {}, nil
	}
	server, err := serve.Listen(serve.Config{Addr: cmd.listen})
	if err != nil {
		return nil, err
	}
	cmd.logf("listening", "serving the health check at %shealthz", server.URL())
	ctx, stop := context.WithCancel(context.Background())
	probes := s.JobProbes(running, cmd.out, func() error { return cmd.openLikeAJob(running) })
	probes.Handle("GET /metrics", cmd.metrics)
	handler := http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path == "/readyz" && inDoubt() && s.isOpen() {
			http.Error(w, "the crontab has not been compared with those of the other replicas", http.StatusServiceUnavailable)
			return
		}
		probes.ServeHTTP(w, r)
	})
	go func() {
		if err := server.Serve(ctx, handler, slog.New(slog.DiscardHandler)); err != nil {
			cmd.logf("warning", "the health check has stopped: %v", err)
		}
	}()
	return stop, nil
}

func (s store) isOpen() bool {
	_, err := s.Opened()
	return err == nil
}

// openLikeAJob opens the store with new connections, and closes it again.
func (cmd *command) openLikeAJob(ctx context.Context) error {
	s, err := connect.Open(ctx, &cmd.storeFlags, cmd.out, holdfast.Options{Observer: func(context.Context, holdfast.Event) {}})
	if err == nil {
		s.Close()
	}
	return err
}
