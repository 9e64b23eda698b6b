package serve

import (
	"crypto/tls"
	"net"
	"os"
	"path/filepath"
	"testing"

	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
)

func TestCertificateAsEditorsSaveIt(t *testing.T) {
	certs := servertest.NewCertificates(t, t.TempDir())
	client, err := certs.TLSConfig()
	servertest.Check(t, err)
	client.ServerName = "localhost"
	for form := range testutil.SavedForms("") {
		save := func(path string) string {
			text, err := os.ReadFile(path)
			servertest.Check(t, err)
			path = filepath.Join(t.TempDir(), form)
			servertest.Check(t, os.WriteFile(path, []byte(testutil.SavedForms(string(text))[form]), 0o600))
			return path
		}
		server, err := loadTLS(save(certs.CertFile()), save(certs.KeyFile()))
		if err == nil {
			a, b := net.Pipe()
			go tls.Server(a, server).Handshake()
			err = tls.Client(b, client).Handshake()
			b.Close()
		}
		if err != nil {
			t.Errorf("%s: %v", form, err)
		}
	}
}
