package fence

import (
	"context"
	"errors"
	"log"
	"net/http"
	"net/url"

	"github.com/holdfast-go/holdfast/fence/internal/token"
	"github.com/holdfast-go/holdfast/internal/lockerr"
)

const (
	nameHeader  = "Holdfast-Name"
	tokenHeader = "Holdfast-Token"
	staleHeader = "Holdfast-Stale" // tells a guard's 412 from the application's
)

// Handler returns a handler that runs next under g, for every method including GET.
// Requests for one lock run one at a time, so a stale request never overlaps a newer one.
// Set the server's ReadTimeout and WriteTimeout, or a client that pauses in the middle
// of a request blocks the next holder. Next must finish its work before it returns, so
// an [http.TimeoutHandler] belongs outside the guard.
//
// The function lockName returns the name of the lock that protects the requested
// resource. Requests carry that name, plain or percent-encoded, in the header
// Holdfast-Name, and the token in Holdfast-Token; see [Client]. The error replies are:
//
//   - 400 if a header is missing or invalid, or names another lock;
//   - 412, with the header Holdfast-Stale, if the token is stale;
//   - 500 if the guard fails. The cause goes to the server's error log.
//
// Authenticate requests first, because a made-up token can lock out every holder.
func Handler(g Guard, lockName func(*http.Request) string, next http.Handler) http.Handler {
	return LeaseHandler(lockName, func(w http.ResponseWriter, r *http.Request, lease Lease) error {
		return serveUnder(g.Run, lease, next, w, r)
	})
}

// RHandler is the reader's form of [Handler], for requests that change nothing, whether a
// reader or a writer sends them. They run concurrently.
//
// If the guard finds afterwards that a later writer has overlapped next, the response is
// aborted. Its last byte is held back until then, so next cannot flush it or hijack the
// connection.
func RHandler(g Guard, lockName func(*http.Request) string, next http.Handler) http.Handler {
	return LeaseHandler(lockName, func(w http.ResponseWriter, r *http.Request, lease Lease) error {
		held := &heldResponse{ResponseWriter: w}
		err := serveUnder(g.RRun, lease, next, held, r)
		if len(held.last) > 0 {
			w.Write(held.last) // An error means that the client has gone.
		}
		return err
	})
}

// serveUnder calls next under run, and returns an error only if it has not called it.
func serveUnder(run func(context.Context, Lease, func() error) error, lease Lease, next http.Handler, w http.ResponseWriter, r *http.Request) error {
	served := false
	err := run(r.Context(), lease, func() error {
		served = true
		next.ServeHTTP(w, r)
		return nil
	})
	if err != nil && served {
		logError(r, err)
		panic(http.ErrAbortHandler) // it is too late to change the status
	}
	return err
}

// A heldResponse keeps the last byte of a body. A client would otherwise accept a response
// with a Content-Length before the handler has returned.
type heldResponse struct {
	http.ResponseWriter
	last []byte
}

func (w *heldResponse) Write(p []byte) (int, error) {
	if len(p) == 0 {
		return w.ResponseWriter.Write(p)
	}
	if len(w.last) > 0 {
		if _, err := w.ResponseWriter.Write(w.last); err != nil {
			return 0, err
		}
	}
	w.last = w.last[:0]
	if n, err := w.ResponseWriter.Write(p[:len(p)-1]); err != nil {
		return n, err
	}
	w.last = append(w.last, p[len(p)-1])
	return len(p), nil
}

// LeaseHandler is like [Handler], but leaves the check to serve, which must pass the
// lease to the guard of its data, such as [SQL.Do] or [SQL.RDo]. The check and the
// access are then atomic, on any number of replicas. Serve either writes a response or
// returns an error, which becomes a 412 if it matches [ErrStale] and a 500 otherwise.
func LeaseHandler(lockName func(*http.Request) string, serve func(http.ResponseWriter, *http.Request, Lease) error) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Cache-Control", "no-store") // a cached read would not be fenced
		lease, err := fromHeader(r.Header, lockName(r))
		if err != nil {
			http.Error(w, err.Error(), http.StatusBadRequest)
			return
		}
		err = serve(w, r, lease)
		if errors.Is(err, ErrStale) {
			w.Header().Set(staleHeader, "true")
			http.Error(w, token.Rejected(lease).Error(), http.StatusPreconditionFailed)
		} else if err != nil {
			logError(r, err)
			http.Error(w, "the fenced request failed; see the server's log", http.StatusInternalServerError)
		}
	})
}

// fromHeader returns the lease in h, which must be on the named lock.
func fromHeader(h http.Header, name string) (Lease, error) {
	if len(h.Values(nameHeader)) != 1 || len(h.Values(tokenHeader)) != 1 {
		return nil, lockerr.Invalid("this resource needs a fencing token; send the headers %s and %s once each", nameHeader, tokenHeader)
	}
	value, err := token.Parse(tokenHeader, h.Get(tokenHeader))
	if err != nil {
		return nil, err
	}
	lease := Token(name, value)
	if err := token.Validate(lease); err != nil {
		return nil, err
	}
	if sent := h.Get(nameHeader); sent != name {
		if decoded, err := url.PathUnescape(sent); err != nil || decoded != name {
			return nil, lockerr.Invalid("the token is for another lock; acquire %q", name)
		}
	}
	return lease, nil
}

func logError(r *http.Request, err error) {
	logger := log.Default()
	if s, ok := r.Context().Value(http.ServerContextKey).(*http.Server); ok && s.ErrorLog != nil {
		logger = s.ErrorLog
	}
	logger.Printf("%s %q: %v", r.Method, r.URL.Path, err)
}
