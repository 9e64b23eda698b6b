package daemon

import (
	"context"
	"fmt"
	"net/http"
)

// Probes returns the routes /healthz and /readyz. The daemon is ready until running is done. It
// is healthy during an outage too, because a restart would only end its work.
func (s *Store) Probes(running context.Context) *http.ServeMux {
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
	return mux
}
