package k8sstore

import (
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"io"
	"log"
	"net/http"
	"net/http/httptest"
	"sync/atomic"
	"testing"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/testutil/k8stest"
	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
)

// guarded starts a server that checks each request, and reads its certificate for each
// connection. It also returns its settings for a kubeconfig.
func guarded(t *testing.T, certs servertest.Certificates, accept func(*http.Request) bool) (s *httptest.Server, cluster string) {
	s = httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if !accept(r) {
			w.WriteHeader(http.StatusUnauthorized)
		}
		io.WriteString(w, electorLease)
	}))
	s.Config.ErrorLog = log.New(io.Discard, "", 0)
	s.TLS = &tls.Config{GetConfigForClient: func(*tls.ClientHelloInfo) (*tls.Config, error) {
		pair, err := tls.LoadX509KeyPair(certs.CertFile(), certs.KeyFile())
		return &tls.Config{Certificates: []tls.Certificate{pair}, ClientAuth: tls.RequestClientCert}, err
	}}
	s.StartTLS()
	t.Cleanup(s.Close)
	return s, fmt.Sprintf("server: %q, certificate-authority: %q", s.URL, certs.CAFile())
}

func get(t *testing.T, b *backend) error {
	_, err := b.Get(t.Context(), "job")
	return err
}

func TestRejectedTokenIsReadAgain(t *testing.T) {
	dir := t.TempDir()
	var token atomic.Value
	_, cluster := guarded(t, servertest.NewCertificates(t, dir), func(r *http.Request) bool { return r.Header.Get("Authorization") == token.Load() })
	b := openBackend(t, "k8s://ns?kubeconfig="+k8stest.WriteKubeconfig(t, dir, cluster, "token: first"))
	k8stest.WriteKubeconfig(t, dir, cluster, "tokenFile: token")
	for _, next := range []string{"second", "third"} {
		servertest.WriteFile(t, dir, "token", next)
		token.Store("Bearer " + next)
		check(t, get(t, b))
	}
	token.Store("Bearer late")
	wantError(t, get(t, b), driver.ErrTemporary, "does not accept")
	servertest.WriteFile(t, dir, "token")
	wantError(t, get(t, b), driver.ErrUnavailable, "is empty")
}

func TestRotatedCertificatesGetNewConnections(t *testing.T) {
	server, client := servertest.NewCertificates(t, t.TempDir()), servertest.NewCertificates(t, t.TempDir())
	_, cluster := guarded(t, server, func(r *http.Request) bool {
		config, err := client.TLSConfig()
		if err == nil {
			_, err = r.TLS.PeerCertificates[0].Verify(x509.VerifyOptions{Roots: config.RootCAs})
		}
		return err == nil
	})
	b := openBackend(t, "k8s://ns?kubeconfig="+k8stest.WriteKubeconfig(t, client.Dir, cluster, "client-certificate: cert.pem, client-key: key.pem"))
	check(t, server.Write()) // a new CA
	check(t, get(t, b))
	check(t, client.Write())
	check(t, get(t, b))
}

func TestUnknownServerGetsNoToken(t *testing.T) {
	s, _ := guarded(t, servertest.NewCertificates(t, t.TempDir()), func(*http.Request) bool {
		t.Error("the server got a request")
		return true
	})
	other := servertest.NewCertificates(t, t.TempDir())
	b := openBackend(t, "k8s://ns?server="+s.URL+"&kubeconfig="+k8stest.WriteKubeconfig(t, other.Dir, "certificate-authority: ca.pem", "token: hunter2"))
	wantError(t, get(t, b), driver.ErrUnavailable, "certificate-authority")
}

func TestPlainRequestPassesTheProxyWithoutAToken(t *testing.T) {
	addr := servertest.Addr(t)
	proxy := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Host == addr && r.Header.Get("Authorization") == "" {
			io.WriteString(w, electorLease)
		}
	}))
	defer proxy.Close()
	cluster := fmt.Sprintf("server: %q, proxy-url: %q", "http://"+addr, proxy.URL)
	check(t, get(t, openBackend(t, "k8s://?kubeconfig="+k8stest.WriteKubeconfig(t, t.TempDir(), cluster, "token: hunter2"))))
}
