package redistest

import (
	"crypto/rand"
	"testing"
)

// A server that loses a race for a port finds another, and does not take the one
// who won for itself.
func TestTakenPort(t *testing.T) {
	first := Start(t, Spec{})
	s := &Server{tb: t, dir: t.TempDir(), secret: rand.Text()}
	if err := s.prepare(); err != nil {
		t.Fatal(err)
	}
	tries := 0
	err := s.settle(func() (string, error) {
		if tries++; tries == 1 {
			return first.Addr(), nil
		}
		return freeAddr()
	})
	if err != nil {
		t.Fatal(err)
	}
	defer s.Kill()
	if tries == 1 || s.Addr() == first.Addr() {
		t.Errorf("after %d tries the server is at %s, another at %s", tries, s.Addr(), first.Addr())
	}
}
