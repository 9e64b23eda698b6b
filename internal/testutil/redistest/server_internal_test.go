package redistest

import (
	"crypto/rand"
	"testing"

	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
)

// A server whose port is in use retries on another port. It does not mistake the
// server on the first port for its own process.
func TestPortInUse(t *testing.T) {
	first := Start(t, Spec{})
	s := &Server{tb: t, dir: t.TempDir(), secret: rand.Text()}
	if err := s.prepare(); err != nil {
		t.Fatal(err)
	}
	tries := 0
	err := s.launchOnFreeAddr(func() (string, error) {
		if tries++; tries == 1 {
			return first.Addr(), nil
		}
		return servertest.ReserveAddr()
	})
	if err != nil {
		t.Fatal(err)
	}
	defer s.Kill()
	if tries == 1 || s.Addr() == first.Addr() {
		t.Errorf("after %d attempts the server is at %s, want a retry and an address other than %s", tries, s.Addr(), first.Addr())
	}
}
