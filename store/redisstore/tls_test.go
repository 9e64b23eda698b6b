package redisstore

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
)

// listensForMore is a server without TLS: it takes what it hears for the beginning of
// a command.
var listensForMore provocation = func(t *testing.T) []error {
	return at("rediss://" + redistest.Start(t, redistest.Spec{}).Addr() + "?timeout=6s")(t)
}

// speaksFirst is one that says at once that it has too many clients.
var speaksFirst provocation = func(t *testing.T) []error {
	s := redistest.Start(t, redistest.Spec{})
	crowd(t, s)
	return insist(t, "first record", "rediss://"+s.Addr())
}

// TestCertificates: the parameters of a URL that are needed, and one that does without the
// first. Who does not speak TLS to such a server is told so.
func TestCertificates(t *testing.T) {
	s := redistest.Start(t, redistest.Spec{TLS: true})
	for _, parameters := range []string{"tls_ca=CA&tls_cert=CERT&tls_key=KEY", "tls_insecure=true&tls_cert=CERT&tls_key=KEY"} {
		if err := inside(t.Context(), dial(t, fill(s, parameters))); err != nil {
			t.Errorf("%s: %v", parameters, err)
		}
	}
	if err := at("redis://" + s.Addr())(t)[0]; !says(err, "write rediss://") {
		t.Errorf("without TLS: %v", err)
	}
}

// fill returns a URL with the names of a server's files.
func fill(s *redistest.Server, parameters string) string {
	files := strings.NewReplacer("CA", url.QueryEscape(s.CAFile()), "CERT", url.QueryEscape(s.CertFile()), "KEY", url.QueryEscape(s.KeyFile()))
	return "rediss://" + s.Addr() + "?" + files.Replace(parameters)
}

// secretly asks a server that speaks TLS, until a text is in the error.
func secretly(text, parameters string) provocation {
	return func(t *testing.T) []error {
		return insist(t, text, fill(redistest.Start(t, redistest.Spec{TLS: true}), parameters))
	}
}

// inTenYears no certificate of the harness is valid any more.
var inTenYears provocation = func(t *testing.T) []error {
	set, err := parse(fill(redistest.Start(t, redistest.Spec{TLS: true}), "tls_ca=CA&tls_cert=CERT&tls_key=KEY"), noEnv)
	if err != nil {
		t.Fatal(err)
	}
	set.redis.TLSConfig.Time = func() time.Time { return time.Now().AddDate(10, 0, 0) }
	rdb := newClient(set.redis, time.Minute)
	defer rdb.Close()
	return []error{classify(inside(t.Context(), rdb))}
}

// speaking is a server that speaks TLS in other ways only.
func speaking(protocols, ciphers string) provocation {
	return func(t *testing.T) []error {
		s := redistest.Start(t, redistest.Spec{TLS: true})
		s.Do("CONFIG", "SET", "tls-protocols", protocols, "tls-ciphers", ciphers)
		return at(fill(s, "tls_ca=CA&tls_cert=CERT&tls_key=KEY"))(t)
	}
}

// unrecognized is somebody who has certificates for other names only, like a proxy
// before many servers.
var unrecognized provocation = func(t *testing.T) []error {
	others := &tls.Config{GetCertificate: func(*tls.ClientHelloInfo) (*tls.Certificate, error) { return nil, nil }}
	return at("rediss://" + answering(t, func(c net.Conn) { _ = tls.Server(c, others).Handshake() }))(t)
}

// resetAfterHandshake is a server that wants a certificate, and whose saying so is
// overtaken by the reset.
var resetAfterHandshake provocation = func(t *testing.T) []error {
	a := newAuthority("anybody")
	config := &tls.Config{Certificates: []tls.Certificate{{Certificate: [][]byte{a.Raw}, PrivateKey: a.key}}}
	return at("rediss://" + answering(t, func(c net.Conn) {
		_, _ = tls.Server(c, config).Read(make([]byte, 4096))
		_ = c.(*net.TCPConn).SetLinger(0)
	}) + "?tls_insecure=true")(t)
}

// authority signs certificates. All have the same number, by which servers tell
// them apart beside the name.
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

// pass is a certificate that a client shows, and who signs it.
type pass struct {
	x509.Certificate
	signer authority
}

// What may be wrong with it.
func notYetValid(p *pass) { p.NotBefore = time.Now().Add(time.Hour) }
func expired(p *pass)     { p.NotAfter = time.Now().Add(-time.Minute) }
func forServers(p *pass)  { p.ExtKeyUsage = []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth} }
func byStranger(p *pass)  { p.signer = newAuthority("a stranger") }
func byNamesake(p *pass)  { p.signer = newAuthority(p.signer.Subject.CommonName) }

// presenting shows a server a certificate that it does not accept, until a text is in
// the error.
func presenting(text string, spoil func(*pass)) provocation {
	return func(t *testing.T) []error {
		s, ours := redistest.Start(t, redistest.Spec{TLS: true}), newAuthority("ours")
		accepted := filepath.Join(t.TempDir(), "accepted.pem") // with that of the harness
		write(t, accepted, must(os.ReadFile(s.CAFile())), block("CERTIFICATE", ours.Raw))
		s.Do("CONFIG", "SET", "tls-ca-cert-file", accepted)

		p := &pass{x509.Certificate{
			SerialNumber: big.NewInt(2), NotBefore: ours.NotBefore, NotAfter: ours.NotAfter,
			KeyUsage: x509.KeyUsageDigitalSignature, ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageClientAuth},
		}, ours}
		show := func() string {
			key, file := must(ecdsa.GenerateKey(elliptic.P256(), rand.Reader)), filepath.Join(t.TempDir(), "pass.pem")
			cert := must(x509.CreateCertificate(rand.Reader, &p.Certificate, p.signer.Certificate, key.Public(), p.signer.key))
			write(t, file, block("CERTIFICATE", cert), block("PRIVATE KEY", must(x509.MarshalPKCS8PrivateKey(key))))
			return fill(s, "tls_ca=CA&tls_cert="+url.QueryEscape(file)+"&tls_key="+url.QueryEscape(file))
		}
		if err := inside(t.Context(), dial(t, show())); err != nil {
			t.Fatalf("with nothing wrong: %v", err)
		}
		spoil(p)
		return insist(t, text, show())
	}
}

func block(kind string, der []byte) []byte {
	return pem.EncodeToMemory(&pem.Block{Type: kind, Bytes: der})
}

func write(t *testing.T, file string, parts ...[]byte) {
	t.Helper()
	if err := os.WriteFile(file, slices.Concat(parts...), 0o600); err != nil {
		t.Fatal(err)
	}
}
