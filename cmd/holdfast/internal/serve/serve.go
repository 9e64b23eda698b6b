// Package serve is the HTTP server of "holdfast serve" and "holdfast agent".
package serve

import (
	"context"
	"crypto/tls"
	"errors"
	"log/slog"
	"net"
	"net/http"
	"net/url"
	"os"
	"strconv"
	"time"

	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/exit"
	"github.com/holdfast-go/holdfast/internal/lazyregexp"
	"github.com/holdfast-go/holdfast/internal/lockerr"
)

const (
	headerTimeout   = 10 * time.Second // also limits the TLS handshake
	readTimeout     = 30 * time.Second
	writeTimeout    = time.Minute // longer than the doctor's checks may take
	idleTimeout     = 2 * time.Minute
	shutdownTimeout = 5 * time.Second

	// Browsers send the cookies of all other services on the same host too.
	maxHeaderBytes = 64 << 10
)

// Config holds the values of the flags --listen, --tls-cert, --tls-key and --allow-plaintext.
type Config struct {
	Addr              string
	CertFile, KeyFile string // both empty for plain HTTP
	AllowPlaintext    bool
}

// A Server accepts connections from the time that Listen returns it.
type Server struct {
	listener net.Listener
	host     string      // as the user wrote it
	tls      *tls.Config // nil for plain HTTP
}

// Listen validates c and opens its address. Its errors have an exit code, and repeat no
// invalid value, which may be a misplaced secret.
func Listen(c Config) (*Server, error) {
	host, port, err := net.SplitHostPort(c.Addr)
	if err != nil || !hostForm().MatchString(host) || !isPort(port) {
		return nil, exit.Usagef("invalid --listen address; use HOST:PORT, such as 127.0.0.1:7420")
	}
	s := &Server{host: host}
	if s.tls, err = loadTLS(c.CertFile, c.KeyFile); err != nil {
		return nil, err
	}
	if s.listener, err = net.Listen("tcp", c.Addr); err != nil {
		return nil, listenError(c.Addr, err)
	}
	return s, nil
}

// ListenProtected is like Listen, for a server whose requests carry a token. It refuses an address
// from which they could cross a network unencrypted, unless c allows that.
func ListenProtected(c Config) (*Server, error) {
	s, err := Listen(c)
	if err == nil && s.Exposed() && !c.AllowPlaintext {
		s.Close()
		return nil, exit.Usagef("other machines could connect without encryption; listen on 127.0.0.1, or add --tls-cert and --tls-key, or --allow-plaintext")
	}
	return s, err
}

// hostForm matches a host name, an IP address, or the empty text that means all addresses.
var hostForm = lazyregexp.New(`^[\w.:%-]*$`)

func isPort(s string) bool {
	_, err := strconv.ParseUint(s, 10, 16)
	return err == nil
}

func listenError(addr string, err error) error {
	if lockerr.IsAddrInUse(err) {
		return exit.Errorf(exit.Unavailable, "%s is already in use; choose another port with --listen", addr)
	}
	if call, ok := errors.AsType[*os.SyscallError](err); ok {
		err = call.Err
	} else if lookup, ok := errors.AsType[*net.DNSError](err); ok {
		err = errors.New(lookup.Err)
	}
	return exit.Errorf(exit.Unavailable, "cannot listen on %s: %w; choose another address with --listen", addr, err)
}

// Addr returns the address that the server listens on.
func (s *Server) Addr() *net.TCPAddr { return s.listener.Addr().(*net.TCPAddr) }

// URL returns the server's root URL, which ends in a slash.
func (s *Server) URL() string {
	u := url.URL{Scheme: "http", Path: "/"}
	if s.tls != nil {
		u.Scheme = "https"
	}
	host := s.host
	if s.Addr().IP.IsUnspecified() { // Browsers refuse 0.0.0.0.
		host = "localhost"
	}
	u.Host = net.JoinHostPort(host, strconv.Itoa(s.Addr().Port))
	return u.String()
}

// Exposed reports whether requests can cross a network unencrypted.
func (s *Server) Exposed() bool { return s.tls == nil && !s.Addr().IP.IsLoopback() }

// Serve serves h until ctx is done, and then gives the requests in progress a few seconds
// to finish. It logs failed connections.
func (s *Server) Serve(ctx context.Context, h http.Handler, log *slog.Logger) error {
	server := &http.Server{
		Handler:           h,
		TLSConfig:         s.tls,
		ReadHeaderTimeout: headerTimeout,
		ReadTimeout:       readTimeout,
		WriteTimeout:      writeTimeout,
		IdleTimeout:       idleTimeout,
		MaxHeaderBytes:    maxHeaderBytes,
		ErrorLog:          slog.NewLogLogger(log.Handler(), slog.LevelWarn),
	}
	defer server.Close()
	ended := make(chan error, 1)
	go func() {
		if s.tls != nil {
			ended <- server.ServeTLS(s.listener, "", "")
		} else {
			ended <- server.Serve(s.listener)
		}
	}()
	select {
	case err := <-ended:
		return exit.Errorf(exit.Unavailable, "cannot accept connections: %w", err)
	case <-ctx.Done():
	}
	grace, cancel := context.WithTimeout(context.WithoutCancel(ctx), shutdownTimeout)
	defer cancel()
	_ = server.Shutdown(grace) // Close ends the connections that remain.
	<-ended
	return nil
}

// Close frees the address. It is not needed after Serve.
func (s *Server) Close() { _ = s.listener.Close() }
