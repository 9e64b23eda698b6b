//go:build linux || darwin || freebsd

package urls

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
)

func TestTLSParametersOfRedisPy(t *testing.T) {
	s := redistest.Start(t, redistest.Spec{TLS: true})
	url := "rediss://" + s.Addr() + "?ssl_certfile=" + s.CertFile() + "&ssl_keyfile=" + s.KeyFile()
	trusting := url + "&ssl_ca_certs=" + s.CAFile()

	t.Run("authorities without verification", func(t *testing.T) {
		open(t, trusting+"&ssl_cert_reqs=none")
		rejected(t, "tls_insecure=true accepts any", trusting+"&tls_insecure=true")
		rejected(t, "ssl_cert_reqs=none accepts any", url+"&ssl_cert_reqs=none&tls_server_name=a")
	})
	t.Run("folder of authorities", func(t *testing.T) {
		dir := t.TempDir()
		servertest.Check(t, os.Symlink(s.CAFile(), filepath.Join(dir, "ca.pem")))
		rejected(t, "openssl rehash", url+"&ssl_ca_path="+dir)
		servertest.Check(t, os.Symlink("removed.pem", filepath.Join(dir, "00000000.0")))
		servertest.Check(t, os.Symlink("ca.pem", filepath.Join(dir, "1a2b3c4d.0")))
		open(t, url+"&ssl_ca_path="+dir)
		rejected(t, "not a directory", url+"&ssl_ca_path="+s.CAFile())
		rejected(t, "mean the same", trusting+"&ssl_ca_path="+dir)
	})
	t.Run("lowest version", func(t *testing.T) {
		open(t, trusting+"&ssl_min_version=772")
		rejected(t, "772 for TLS 1.3", trusting+"&ssl_min_version=1.3")
		s.Do("CONFIG", "SET", "tls-protocols", "TLSv1.2")
		open(t, trusting+"&ssl_min_version=771")
		if _, err := holdfast.Open(t.Context(), trusting+"&ssl_min_version=772", nil); err == nil {
			t.Error("TLS 1.2 was accepted")
		}
	})
}
