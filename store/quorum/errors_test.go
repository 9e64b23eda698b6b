package quorum

import (
	"errors"
	"testing"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/store/internal/storeutil"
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

func TestErrorMatchesQuarantineOnlyIfItsEndWouldGiveAMajority(t *testing.T) {
	s := &Store{nodes: []*node{{name: "a"}, {name: "b"}, {name: "c"}}}
	down, quarantined := driver.ErrUnavailable, storeutil.Temporary("%w", driver.ErrQuarantine)
	for _, c := range []struct {
		errs []error
		want bool
	}{
		{[]error{quarantined, quarantined, nil}, true},
		{[]error{quarantined, down, nil}, true},
		{[]error{quarantined, down, down}, false},
		{[]error{nil, down, down}, false},
	} {
		if got := errors.Is(s.noMajority("vote", c.errs), driver.ErrQuarantine); got != c.want {
			t.Errorf("with the nodes' errors %v, the match is %v, want %v", c.errs, got, c.want)
		}
	}
}
