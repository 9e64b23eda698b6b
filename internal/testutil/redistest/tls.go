package redistest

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
	"time"
)

// CAFile returns the path of the CA certificate that signed the server's
// certificate.
func (s *Server) CAFile() string { return filepath.Join(s.dir, "ca.pem") }

// CertFile returns the path of a client certificate that the server accepts.
func (s *Server) CertFile() string { return filepath.Join(s.dir, "cert.pem") }

// KeyFile returns the path of the private key for CertFile.
func (s *Server) KeyFile() string { return filepath.Join(s.dir, "key.pem") }

// TLSConfig returns a client configuration that the server accepts.
func (s *Server) TLSConfig() (*tls.Config, error) {
	cert, err := tls.LoadX509KeyPair(s.CertFile(), s.KeyFile())
	if err != nil {
		return nil, err
	}
	ca, err := os.ReadFile(s.CAFile())
	if err != nil {
		return nil, err
	}
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM(ca)
	return &tls.Config{Certificates: []tls.Certificate{cert}, RootCAs: roots, ServerName: "localhost"}, nil
}

// shareCertificate copies the first server's TLS files to the others, so that
// they trust each other.
func shareCertificate(servers []*Server) error {
	first := servers[0]
	if !first.spec.TLS {
		return nil
	}
	for _, s := range servers[1:] {
		for from, to := range map[string]string{first.CAFile(): s.CAFile(), first.CertFile(): s.CertFile(), first.KeyFile(): s.KeyFile()} {
			b, err := os.ReadFile(from)
			if err == nil {
				err = os.WriteFile(to, b, 0o600)
			}
			if err != nil {
				return err
			}
		}
	}
	return nil
}

// writeCertificates creates a CA and one certificate for both server and
// clients.
func (s *Server) writeCertificates() error {
	now := time.Now()
	ca := &x509.Certificate{
		SerialNumber: big.NewInt(1), Subject: pkix.Name{CommonName: "redistest authority"},
		NotBefore: now.Add(-time.Hour), NotAfter: now.Add(24 * time.Hour),
		IsCA: true, BasicConstraintsValid: true, KeyUsage: x509.KeyUsageCertSign,
	}
	leaf := &x509.Certificate{
		SerialNumber: big.NewInt(2), Subject: pkix.Name{CommonName: "localhost"},
		NotBefore: ca.NotBefore, NotAfter: ca.NotAfter, KeyUsage: x509.KeyUsageDigitalSignature,
		DNSNames: []string{"localhost"}, IPAddresses: []net.IP{net.IPv4(127, 0, 0, 1)},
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
		s.CAFile():   {Type: "CERTIFICATE", Bytes: caDER},
		s.CertFile(): {Type: "CERTIFICATE", Bytes: der},
		s.KeyFile():  {Type: "PRIVATE KEY", Bytes: keyDER},
	} {
		if err := os.WriteFile(file, pem.EncodeToMemory(&block), 0o600); err != nil {
			return err
		}
	}
	return nil
}
