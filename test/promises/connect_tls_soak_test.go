//go:build soak && unix

package promises

import (
	"crypto/ed25519"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"os"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
	"github.com/holdfast-go/holdfast/test/harness/stores"
)

// The scenarios of a store take turns on servers of their own, because one of them edits the CA file.
func TestConnectingWithTLS(t *testing.T) {
	var group stores.Group
	defer group.Wait()
	for _, s := range stores.Without(stores.Embedded) {
		group.Run(t, s.Name, func(t *testing.T, started func()) {
			d := s.StartWith(t, stores.Options{TLS: true, Password: "dummy-secret"})
			servertest.Check(t, lockNewName(t, route{t, d}.with("timeout=1m").open())) // A new JVM is slow.
			started()
			run := func(name string, f func(route)) { t.Run(name, func(t *testing.T) { f(route{t, d}) }) }
			run("SlowHandshakeIsNotCutShort", slowHandshakeIsNotCutShort)
			run("NameIsKeptForTLS", silentAddressIsPassed)
			run("TLSPortIsRecognized", tlsPortIsRecognized)
			run("BadCertificateIsRejected", badCertificateIsRejected)
		})
	}
}

func tlsPortIsRecognized(r route) {
	_, rest, _ := strings.Cut(strings.Replace(r.URL, "https:", "http:", 1), ":")
	r.URL = r.Store.Name + ":" + regexp.MustCompile(`\b(tls\w*|sslrootcert)=[^&]*&?`).ReplaceAllString(rest, "")
	r.URL = strings.TrimRight(strings.Replace(r.URL, "verify-full", "disable", 1), "?&")
	if r.Store.Name == "mysql" { // Its default uses TLS if the server has it.
		r = r.with("tls=false")
	}
	r.wantFailure(r.Store.TLSAdvice, "proxy")
}

func slowHandshakeIsNotCutShort(r route) {
	r, addresses, _ := r.byName(1)
	addresses[0].do(func(l *servertest.Link) { l.Delay(1500 * time.Millisecond) })
	r.with("timeout=30s").open()
}

func badCertificateIsRejected(r route) {
	for _, c := range []struct {
		name, want string
		spoil      func(route) route
	}{
		{"other authority", "unknown authority", func(r route) route {
			return r.trusting(func(ca *x509.Certificate) { ca.RawSubject, ca.Subject.CommonName = nil, "other" })
		}},
		// Go calls the authority unknown instead of expired if the server sends a copy of it.
		{"expired authority", "x509: certificate", func(r route) route {
			return r.trusting(func(ca *x509.Certificate) { ca.NotAfter = ca.NotBefore })
		}},
		{"other host", "not 127.0.0.2", func(r route) route {
			_, addresses, _ := r.byName(1)
			for i, link := range addresses[0] {
				r.URL = strings.Replace(r.URL, r.Servers[i].Addr(), link.Addr(), 1)
			}
			return r
		}},
	} {
		r.Run(c.name, func(t *testing.T) {
			err := c.spoil(route{t, r.Deployment}).wantFailure(c.want)
			for _, class := range []error{holdfast.ErrRefused, holdfast.ErrUnavailable} {
				if errors.Is(err, class) != (class == r.Store.BadCertificate) {
					t.Errorf("got %v, want an error that matches only %q", err, r.Store.BadCertificate)
				}
			}
		})
	}
}

// trusting edits the authority that new clients trust, until the test ends. Any key can sign it,
// because clients do not check a root's own signature.
func (r route) trusting(edit func(*x509.Certificate)) route {
	original, err := os.ReadFile(r.CAFile)
	servertest.Check(r, err)
	r.Cleanup(func() { servertest.Check(r, os.WriteFile(r.CAFile, original, 0o600)) })
	block, _ := pem.Decode(original)
	ca, err := x509.ParseCertificate(block.Bytes)
	servertest.Check(r, err)
	edit(ca)
	key := ed25519.NewKeyFromSeed(make([]byte, ed25519.SeedSize))
	ca.SignatureAlgorithm = x509.PureEd25519
	block.Bytes, err = x509.CreateCertificate(nil, ca, &x509.Certificate{Subject: ca.Subject}, ca.PublicKey, key)
	servertest.Check(r, errors.Join(err, os.WriteFile(r.CAFile, pem.EncodeToMemory(block), 0o600)))
	return r
}
