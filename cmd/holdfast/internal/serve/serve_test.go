package serve

import (
	"context"
	"crypto/tls"
	"io"
	"log/slog"
	"net"
	"net/http"
	"os"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/exit"
	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
)

const freePort = "127.0.0.1:0"

// pipeListener accepts connections in memory, so that it works in virtual time and can
// claim any address.
type pipeListener struct {
	ip    string
	conns chan net.Conn
	ctx   context.Context
	stop  context.CancelFunc
}

func (l *pipeListener) Addr() net.Addr { return &net.TCPAddr{IP: net.ParseIP(l.ip), Port: 7420} }

func (l *pipeListener) Close() error {
	l.stop()
	return nil
}

func (l *pipeListener) Accept() (net.Conn, error) {
	select {
	case c := <-l.conns:
		return c, nil
	case <-l.ctx.Done():
		return nil, net.ErrClosed
	}
}

// send starts a server for h and sends it request. The function that it returns stops the
// server and waits for it.
func send(t *testing.T, h http.HandlerFunc, request string) (client net.Conn, stop func()) {
	l := &pipeListener{conns: make(chan net.Conn, 1)}
	l.ctx, l.stop = context.WithCancel(context.Background())
	client, accepted := net.Pipe()
	l.conns <- accepted
	ctx, cancel := context.WithCancel(t.Context())
	done := make(chan struct{})
	go func() {
		defer close(done)
		if err := (&Server{listener: l}).Serve(ctx, h, slog.New(slog.DiscardHandler)); err != nil {
			t.Error(err)
		}
	}()
	go io.WriteString(client, request)
	synctest.Wait()
	stop = func() {
		cancel()
		<-done
	}
	t.Cleanup(func() {
		client.Close()
		stop()
	})
	return client, stop
}

const get = "GET / HTTP/1.1\r\nHost: console\r\n"

func TestLimits(t *testing.T) {
	for name, tt := range map[string]struct {
		request, status string
		closedAfter     time.Duration
	}{
		"unfinished header": {get, "", headerTimeout},
		"unfinished body":   {get + "Content-Length: 1\r\n\r\n", "200 OK", readTimeout},
		"idle connection":   {get + "\r\n", "200 OK", idleTimeout},
		"large header":      {get + "Cookie: " + strings.Repeat("x", 2*maxHeaderBytes) + "\r\n\r\n", "431 Request", 0},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				start := time.Now()
				client, _ := send(t, func(http.ResponseWriter, *http.Request) {}, tt.request)
				reply, _ := io.ReadAll(client)
				if took := time.Since(start).Truncate(time.Second); took != tt.closedAfter || !strings.Contains(string(reply), tt.status) {
					t.Errorf("closed after %v with %q, want %v and %q", took, reply, tt.closedAfter, tt.status)
				}
			})
		})
	}
}

func TestShutdownWaitsBrieflyForRequests(t *testing.T) {
	for takes, wantReply := range map[time.Duration]bool{shutdownTimeout / 2: true, shutdownTimeout * 2: false} {
		synctest.Test(t, func(t *testing.T) {
			client, stop := send(t, func(_ http.ResponseWriter, r *http.Request) {
				select {
				case <-time.After(takes):
				case <-r.Context().Done():
				}
			}, get+"\r\n")
			go stop()
			if reply, _ := io.ReadAll(client); strings.Contains(string(reply), "200 OK") != wantReply {
				t.Errorf("reply to a request that takes %v = %q", takes, reply)
			}
		})
	}
}

func TestURLAndExposure(t *testing.T) {
	for _, tt := range []struct {
		host, ip string
		tls      *tls.Config
		url      string
		exposed  bool
	}{
		{"127.0.0.1", "127.0.0.1", nil, "http://127.0.0.1:7420/", false},
		{"::1", "::1", nil, "http://[::1]:7420/", false},
		{"localhost", "127.0.0.1", nil, "http://localhost:7420/", false},
		{"", "::", nil, "http://localhost:7420/", true},
		{"0.0.0.0", "0.0.0.0", nil, "http://localhost:7420/", true},
		{"locks.example", "192.0.2.1", nil, "http://locks.example:7420/", true},
		{"locks.example", "192.0.2.1", &tls.Config{}, "https://locks.example:7420/", false},
	} {
		s := &Server{listener: &pipeListener{ip: tt.ip}, host: tt.host, tls: tt.tls}
		if s.URL() != tt.url || s.Exposed() != tt.exposed {
			t.Errorf("host %q: URL %s, exposed %v; want %s, %v", tt.host, s.URL(), s.Exposed(), tt.url, tt.exposed)
		}
	}
}

func TestListenErrors(t *testing.T) {
	certs, other := servertest.NewCertificates(t, t.TempDir()), servertest.NewCertificates(t, t.TempDir())
	key, err := os.ReadFile(certs.KeyFile())
	if err != nil {
		t.Fatal(err)
	}
	first, err := Listen(Config{Addr: freePort})
	if err != nil {
		t.Fatal(err)
	}
	defer first.Close()
	for _, tt := range []struct {
		config Config
		code   int
		text   string
	}{
		{Config{Addr: first.Addr().String()}, exit.Unavailable, first.Addr().String() + " is already in use; choose"},
		{Config{Addr: ""}, exit.Usage, "invalid --listen"},
		{Config{Addr: "7420"}, exit.Usage, "invalid --listen"},
		{Config{Addr: "127.0.0.1:"}, exit.Usage, "invalid --listen"},
		{Config{Addr: "127.0.0.1:65536"}, exit.Usage, "invalid --listen"},
		{Config{Addr: "PRIVATE@127.0.0.1:0"}, exit.Usage, "invalid --listen"},
		{Config{Addr: freePort, CertFile: certs.CertFile()}, exit.Usage, "must be used together"},
		{Config{Addr: freePort, KeyFile: certs.KeyFile()}, exit.Usage, "must be used together"},
		{Config{Addr: freePort, CertFile: certs.CertFile() + ".missing", KeyFile: certs.KeyFile()}, exit.Usage, `.missing": no such file`},
		{Config{Addr: freePort, CertFile: certs.CertFile(), KeyFile: string(key)}, exit.Usage, "--tls-key: "},
		{Config{Addr: freePort, CertFile: certs.KeyFile(), KeyFile: certs.CertFile()}, exit.Usage, "no PEM or DER certificate"},
		{Config{Addr: freePort, CertFile: servertest.WriteFile(t, t.TempDir(), "large", strings.Repeat("x", 5<<20)), KeyFile: certs.KeyFile()}, exit.Usage, "larger than 4 MiB"},
		{Config{Addr: freePort, CertFile: certs.CertFile(), KeyFile: other.KeyFile()}, exit.Usage, "does not match"},
	} {
		_, err := Listen(tt.config)
		if exit.Code(err) != tt.code || !strings.Contains(err.Error(), tt.text) || strings.Contains(err.Error(), "PRIVATE") {
			t.Errorf("Listen(%+v) = %v, want exit code %d and %q", tt.config, err, tt.code, tt.text)
		}
	}
}

func TestPlaintextBeyondLoopbackMustBeAllowed(t *testing.T) {
	if _, err := ListenProtected(Config{Addr: ":0"}); exit.Code(err) != exit.Usage {
		t.Errorf("ListenProtected = %v, want a usage error", err)
	}
	s, err := ListenProtected(Config{Addr: ":0", AllowPlaintext: true})
	if err != nil {
		t.Fatal(err)
	}
	s.Close()
}
