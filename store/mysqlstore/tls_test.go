package mysqlstore

import (
	"crypto/tls"
	"strings"
	"testing"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/store/mysqlstore/mysqltest"
)

// encrypted reports whether a new connection of b uses TLS.
func encrypted(t *testing.T, b *backend) bool {
	t.Helper()
	defer b.Close()
	var name, cipher string
	check(t, b.db.QueryRowContext(t.Context(), "SHOW SESSION STATUS LIKE 'Ssl_cipher'").Scan(&name, &cipher))
	return cipher != ""
}

func backendFor(t *testing.T, url string) *backend {
	t.Helper()
	b, err := openBackend(url, testutil.Timeout)
	check(t, err)
	return b
}

func TestTLSIsUsedIfTheServerOffersIt(t *testing.T) {
	t.Parallel()
	s := mysqltest.Start(t, mysqltest.Options{TLS: true, Settings: []string{"tls-version=TLSv1.2"}})
	s.Exec(t, "ALTER USER app REQUIRE NONE")
	url, _, _ := strings.Cut(s.URL(t), "?")
	for query, want := range map[string]bool{
		"":                               true,
		"?requireSSL=false":              true,
		"?verifyServerCertificate=false": true,
		"?tls=true&tls_ca=" + s.CAFile(): true,
		"?tls=false":                     false,
		"?useSSL=false":                  false,
		"?ssl_disabled=True":             false,
	} {
		if got := encrypted(t, backendFor(t, url+query)); got != want {
			t.Errorf("with %q, the use of TLS is %v", query, got)
		}
	}
	f := open(t, url)
	f.acquire("a")
	wantError(t, ping(t, url+"?tls=true"), holdfast.ErrRefused, "tls_ca")

	socket := strings.Replace(url, s.Addr(), "", 1) + "?socket=" + s.Socket()
	if encrypted(t, backendFor(t, socket)) {
		t.Error("a Unix socket uses TLS")
	}

	tooOld := backendFor(t, url)
	tooOld.connector.tls.Base.MinVersion = tls.VersionTLS13
	if encrypted(t, tooOld) {
		t.Error("the client has accepted a version of TLS below its minimum")
	}
}

func TestServerWithoutTLSNeedsNoParameter(t *testing.T) {
	t.Parallel()
	url := newURL(t)
	open(t, url).acquire("a")
	if encrypted(t, backendFor(t, url)) {
		t.Error("the server has TLS")
	}
	wantError(t, ping(t, url+"?tls=required"), holdfast.ErrRefused, "enable TLS on the server")
}
