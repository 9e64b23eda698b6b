package rediserr_test

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"math/big"
	"net"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/dial"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/redisurl"
)

// plaintextServer uses TLS with a plaintext server, which waits for the rest of a
// command.
var plaintextServer scenario = func(t *testing.T) []error {
	return requestTo("rediss://" + redistest.Start(t, redistest.Spec{}).Addr() + "?timeout=6s")(t)
}

// plaintextErrorReply uses TLS with a plaintext server that immediately sends an error.
var plaintextErrorReply scenario = func(t *testing.T) []error {
	s := redistest.Start(t, redistest.Spec{})
	fillMaxClients(t, s)
	return retryUntil(t, "first record", "rediss://"+s.Addr())
}

// Mutual TLS works with tls_ca or with tls_insecure. A plaintext client is advised to
// use TLS.
func TestCertificates(t *testing.T) {
	s := redistest.Start(t, redistest.Spec{TLS: true})
	for _, parameters := range []string{"tls_ca=CA&tls_cert=CERT&tls_key=KEY", "tls_insecure=true&tls_cert=CERT&tls_key=KEY"} {
		if err := appendInScript(t.Context(), newPlainClient(t, tlsURL(s, parameters))); err != nil {
			t.Errorf("%s: %v", parameters, err)
		}
	}
	if err := requestTo("redis://" + s.Addr())(t)[0]; !contains(err, "use rediss://") {
		t.Errorf("without TLS: %v", err)
	}
}

// tlsURL returns a URL for s, with CA, CERT and KEY replaced by the paths of its files.
func tlsURL(s *redistest.Server, parameters string) string {
	files := strings.NewReplacer("CA", url.QueryEscape(s.CAFile()), "CERT", url.QueryEscape(s.CertFile()), "KEY", url.QueryEscape(s.KeyFile()))
	return "rediss://" + s.Addr() + "?" + files.Replace(parameters)
}

// tlsRequest sends requests to a TLS server until the error contains text.
func tlsRequest(text, parameters string) scenario {
	return func(t *testing.T) []error {
		return retryUntil(t, text, tlsURL(redistest.Start(t, redistest.Spec{TLS: true}), parameters))
	}
}

// expiredServerCert verifies the server's certificate with a clock that is ten years
// ahead.
var expiredServerCert scenario = func(t *testing.T) []error {
	config, err := redisurl.Parse(tlsURL(redistest.Start(t, redistest.Spec{TLS: true}), "tls_ca=CA&tls_cert=CERT&tls_key=KEY"), noEnv)
	if err != nil {
		t.Fatal(err)
	}
	config.Redis.TLSConfig.Time = func() time.Time { return time.Now().AddDate(10, 0, 0) }
	rdb := dial.NewClient(config.Redis, time.Minute)
	defer rdb.Close()
	return []error{classify(appendInScript(t.Context(), rdb))}
}

// tlsRestrictedTo connects to a server that accepts only the given protocols and
// ciphers.
func tlsRestrictedTo(protocols, ciphers string) scenario {
	return func(t *testing.T) []error {
		s := redistest.Start(t, redistest.Spec{TLS: true})
		s.Do("CONFIG", "SET", "tls-protocols", protocols, "tls-ciphers", ciphers)
		return requestTo(tlsURL(s, "tls_ca=CA&tls_cert=CERT&tls_key=KEY"))(t)
	}
}

// unknownServerName connects to a listener that has no certificate for the requested
// name, like an SNI proxy.
var unknownServerName scenario = func(t *testing.T) []error {
	config := &tls.Config{GetCertificate: func(*tls.ClientHelloInfo) (*tls.Certificate, error) { return nil, nil }}
	return requestTo("rediss://" + serve(t, func(c net.Conn) { _ = tls.Server(c, config).Handshake() }))(t)
}

// resetAfterHandshake simulates a reset that arrives before the "certificate required"
// alert.
var resetAfterHandshake scenario = func(t *testing.T) []error {
	a := newAuthority("test")
	config := &tls.Config{Certificates: []tls.Certificate{{Certificate: [][]byte{a.Raw}, PrivateKey: a.key}}}
	return requestTo("rediss://" + serve(t, func(c net.Conn) {
		_, _ = tls.Server(c, config).Read(make([]byte, 4096))
		_ = c.(*net.TCPConn).SetLinger(0)
	}) + "?tls_insecure=true")(t)
}

// An authority is a test CA. All share one key ID and serial number, so servers can
// distinguish them only by name.
type authority struct {
	*x509.Certificate
	key *ecdsa.PrivateKey
}

func newAuthority(name string) authority {
	a := &x509.Certificate{
		Subject: pkix.Name{CommonName: name}, SubjectKeyId: []byte{1}, SerialNumber: big.NewInt(1),
		NotBefore: time.Now().Add(-time.Hour), NotAfter: time.Now().Add(time.Hour),
		IsCA: true, BasicConstraintsValid: true, KeyUsage: x509.KeyUsageCertSign,
	}
	key := must(ecdsa.GenerateKey(elliptic.P256(), rand.Reader))
	a.Raw = must(x509.CreateCertificate(rand.Reader, a, a, key.Public(), key))
	return authority{a, key}
}

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

// A clientCert is a certificate template and its issuer.
type clientCert struct {
	x509.Certificate
	signer authority
}

// These functions each make a client certificate invalid.
func notYetValid(p *clientCert) { p.NotBefore = time.Now().Add(time.Hour) }
func expired(p *clientCert)     { p.NotAfter = time.Now().Add(-time.Minute) }
func serverUsage(p *clientCert) { p.ExtKeyUsage = []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth} }
func unknownCA(p *clientCert)   { p.signer = newAuthority("unknown") }
func impostorCA(p *clientCert)  { p.signer = newAuthority(p.signer.Subject.CommonName) }

// badClientCert presents an invalid certificate until the error contains text.
func badClientCert(text string, modify func(*clientCert)) scenario {
	return func(t *testing.T) []error {
		s, ca := redistest.Start(t, redistest.Spec{TLS: true}), newAuthority("ours")
		accepted := filepath.Join(t.TempDir(), "accepted.pem") // also contains the CA of redistest
		writeFile(t, accepted, must(os.ReadFile(s.CAFile())), pemBlock("CERTIFICATE", ca.Raw))
		s.Do("CONFIG", "SET", "tls-ca-cert-file", accepted)

		p := &clientCert{x509.Certificate{
			SerialNumber: big.NewInt(2), NotBefore: ca.NotBefore, NotAfter: ca.NotAfter,
			KeyUsage: x509.KeyUsageDigitalSignature, ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageClientAuth},
		}, ca}
		issueURL := func() string {
			key, file := must(ecdsa.GenerateKey(elliptic.P256(), rand.Reader)), filepath.Join(t.TempDir(), "client.pem")
			cert := must(x509.CreateCertificate(rand.Reader, &p.Certificate, p.signer.Certificate, key.Public(), p.signer.key))
			writeFile(t, file, pemBlock("CERTIFICATE", cert), pemBlock("PRIVATE KEY", must(x509.MarshalPKCS8PrivateKey(key))))
			return tlsURL(s, "tls_ca=CA&tls_cert="+url.QueryEscape(file)+"&tls_key="+url.QueryEscape(file))
		}
		if err := appendInScript(t.Context(), newPlainClient(t, issueURL())); err != nil {
			t.Fatalf("with a valid certificate: %v", err)
		}
		modify(p)
		return retryUntil(t, text, issueURL())
	}
}

func pemBlock(kind string, der []byte) []byte {
	return pem.EncodeToMemory(&pem.Block{Type: kind, Bytes: der})
}

func writeFile(t *testing.T, file string, parts ...[]byte) {
	t.Helper()
	if err := os.WriteFile(file, slices.Concat(parts...), 0o600); err != nil {
		t.Fatal(err)
	}
}
