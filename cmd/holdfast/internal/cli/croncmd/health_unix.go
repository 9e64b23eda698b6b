//go:build unix

package croncmd

import (
	"context"
	"fmt"
	"log/slog"
	"net/http"

	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/serve"
)

// serveHealth implements --listen. The replica is ready until running is done. It is healthy during
// an outage too, because a restart would only end its jobs.
func (cmd *command) serveHealth(running context.Context, s *store) (stop func(), err error) {
	if cmd.listen == "" {
		return func() {}, nil
	}
	server, err := serve.Listen(serve.Config{Addr: cmd.listen})
	if err != nil {
		return nil, err
	}
	mux := http.NewServeMux()
	mux.HandleFunc("GET /healthz", func(w http.ResponseWriter, _ *http.Request) { fmt.Fprintln(w, "ok") })
	mux.HandleFunc("GET /readyz", func(w http.ResponseWriter, _ *http.Request) {
		switch {
		case running.Err() != nil:
			http.Error(w, "stopping", http.StatusServiceUnavailable)
		case s.ping(running) != nil:
			http.Error(w, "the store is unreachable", http.StatusServiceUnavailable)
		default:
			fmt.Fprintln(w, "ok")
		}
	})
	cmd.logf("listening", "serving the health check at %shealthz", server.URL())
	ctx, stop := context.WithCancel(context.Background())
	go func() {
		if err := server.Serve(ctx, mux, slog.New(slog.DiscardHandler)); err != nil {
			cmd.logf("warning", "the health check has stopped: %v", err)
		}
	}()
	return stop, nil
}
