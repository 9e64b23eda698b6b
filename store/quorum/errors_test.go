package quorum

import (
	"errors"
	"testing"

	"github.com/holdfast-go/holdfast"
)

// The error lists each reason once and does not call nodes unreachable if they replied.
func TestNoMajorityError(t *testing.T) {
	s := &Store{nodes: []*node{{name: "a"}, {name: "b"}, {name: "c"}}}
	err := s.noMajority("vote", []error{errors.New("in quarantine"), nil, errors.New("in quarantine")})
	if want := "no quorum: 2 of 3 nodes must vote; a, c: in quarantine"; err.Error() != want {
		t.Errorf("error = %q, want %q", err, want)
	}
	if !errors.Is(err, holdfast.ErrNoQuorum) || !errors.Is(err, holdfast.ErrUnavailable) {
		t.Errorf("error %v should match both ErrNoQuorum and ErrUnavailable", err)
	}
}
