package servertest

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
	"os"
	"path/filepath"
	"testing"
	"time"
)

// Certificates are the PEM files of a CA and of one certificate for both servers
// and clients. It is valid for localhost, 127.0.0.1 and the names of package dnstest.
type Certificates struct{ Dir string }

// NewCertificates creates certificates in dir.
func NewCertificates(tb testing.TB, dir string) Certificates {
	tb.Helper()
	c := Certificates{dir}
	Check(tb, c.Write())
	return c
}

// CAFile returns the path of the CA certificate that signed the server's
// certificate.
func (c Certificates) CAFile() string { return filepath.Join(c.Dir, "ca.pem") }

// CertFile returns the path of the certificate.
func (c Certificates) CertFile() string { return filepath.Join(c.Dir, "cert.pem") }

// KeyFile returns the path of the private key for CertFile.
func (c Certificates) KeyFile() string { return filepath.Join(c.Dir, "key.pem") }

// TLSConfig returns a client configuration that the server accepts.
func (c Certificates) TLSConfig() (*tls.Config, error) {
	cert, err := tls.LoadX509KeyPair(c.CertFile(), c.KeyFile())
	if err != nil {
		return nil, err
	}
	ca, err := os.ReadFile(c.CAFile())
	if err != nil {
		return nil, err
	}
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM(ca)
	return &tls.Config{Certificates: []tls.Certificate{cert}, RootCAs: roots, ServerName: "localhost"}, nil
}

// Write creates the files.
func (c Certificates) Write() error {
	now := time.Now()
	ca := &x509.Certificate{
		SerialNumber: big.NewInt(1), Subject: pkix.Name{CommonName: "servertest authority"},
		NotBefore: now.Add(-time.Hour), NotAfter: now.Add(24 * time.Hour),
		IsCA: true, BasicConstraintsValid: true, KeyUsage: x509.KeyUsageCertSign,
		SubjectKeyId: []byte(rand.Text()[:20]), // The leaf repeats it, as Python requires.
	}
	leaf := &x509.Certificate{
		SerialNumber: big.NewInt(2), Subject: pkix.Name{CommonName: "localhost"},
		NotBefore: ca.NotBefore, NotAfter: ca.NotAfter, KeyUsage: x509.KeyUsageDigitalSignature,
		DNSNames: []string{"localhost", "*.holdfast.test"}, IPAddresses: []net.IP{net.IPv4(127, 0, 0, 1)},
		ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth, x509.ExtKeyUsageClientAuth},
	}
	caKey, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return err
	}
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return err
	}
	caDER, err := x509.CreateCertificate(rand.Reader, ca, ca, caKey.Public(), caKey)
	if err != nil {
		return err
	}
	der, err := x509.CreateCertificate(rand.Reader, leaf, ca, key.Public(), caKey)
	if err != nil {
		return err
	}
	keyDER, err := x509.MarshalPKCS8PrivateKey(key)
	if err != nil {
		return err
	}
	for file, block := range map[string]pem.Block{
		c.CAFile():   {Type: "CERTIFICATE", Bytes: caDER},
		c.CertFile(): {Type: "CERTIFICATE", Bytes: der},
		c.KeyFile():  {Type: "PRIVATE KEY", Bytes: keyDER},
	} {
		if err := os.WriteFile(file, pem.EncodeToMemory(&block), 0o600); err != nil {
			return err
		}
	}
	return nil
}

// Copy copies the files to dir, for a server that runs as another user.
func (c Certificates) Copy(tb testing.TB, dir string) Certificates {
	tb.Helper()
	Check(tb, os.CopyFS(dir, os.DirFS(c.Dir)))
	c.Dir = dir
	Check(tb, os.Chmod(c.KeyFile(), 0o600))
	return c
}
