package storeutil_test

import (
	"errors"
	"io"
	"testing"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/store/internal/storeutil"
)

func TestRefusalsMatchTheirClassAndCause(t *testing.T) {
	for _, tt := range []struct {
		err  error
		full bool
	}{
		{storeutil.Temporary("%w; wait %ds", io.EOF, 2), false},
		{storeutil.Full("%w; wait %ds", io.EOF, 2), true},
	} {
		if want := "store refused for now: EOF; wait 2s"; tt.err.Error() != want {
			t.Errorf("message = %q, want %q", tt.err, want)
		}
		for target, want := range map[error]bool{driver.ErrRefused: true, driver.ErrTemporary: true, io.EOF: true, driver.ErrFull: tt.full} {
			if got := errors.Is(tt.err, target); got != want {
				t.Errorf("full=%v: errors.Is(%q) = %v, want %v", tt.full, target, got, want)
			}
		}
	}
}
