// Package console serves a web console for the locks in a store.
package console

import (
	"crypto/rand"
	"errors"
	"log/slog"
	"net/http"
	"net/url"
	"time"

	"github.com/holdfast-go/holdfast"
)

// Options configure a Console.
type Options struct {
	Token       string
	NoAuth      bool
	AllowRevoke bool
	Store       string
	Refresh     time.Duration
	Logger      *slog.Logger
}

// A Console is the http.Handler of the web console.
type Console struct{ mux *http.ServeMux }

// New returns a console for the store of locks.
func New(locks *holdfast.Client, o *Options) (*Console, error) {
	if o == nil || !o.NoAuth && len(o.Token) < 16 {
		return nil, errors.New("console: the token has fewer than 16 characters; use NewToken")
	}
	return &Console{mux: http.NewServeMux()}, nil
}

// ServeHTTP serves the console.
func (c *Console) ServeHTTP(w http.ResponseWriter, r *http.Request) { c.mux.ServeHTTP(w, r) }

// Close stops reading the store. It does not close the client.
func (c *Console) Close() {}

// NewToken returns a random value for Options.Token.
func NewToken() string { return rand.Text() }

// LoginPath returns the link that signs a browser in, relative to the mount point.
func LoginPath(token string) string { return "login?token=" + url.QueryEscape(token) }
