package redistest

import (
	"crypto/tls"
	"os"

	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
)

// CAFile returns the path of the CA certificate that signed the server's
// certificate.
func (s *Server) CAFile() string { return s.certificates().CAFile() }

// CertFile returns the path of a client certificate that the server accepts.
func (s *Server) CertFile() string { return s.certificates().CertFile() }

// KeyFile returns the path of the private key for CertFile.
func (s *Server) KeyFile() string { return s.certificates().KeyFile() }

// TLSConfig returns a client configuration that the server accepts.
func (s *Server) TLSConfig() (*tls.Config, error) { return s.certificates().TLSConfig() }

func (s *Server) certificates() servertest.Certificates { return servertest.Certificates{Dir: s.dir} }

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
