package lockerr

import (
	"context"
	"errors"
	"testing"

	"github.com/holdfast-go/holdfast/driver"
)

func TestTimeoutHasOneCause(t *testing.T) {
	for cause, want := range map[error]string{
		context.DeadlineExceeded: "store unreachable: context deadline exceeded",
		errors.New("reset"):      "store unreachable: reset",
	} {
		err := WithContextError(FromStore(cause), context.DeadlineExceeded)
		if err.Error() != want {
			t.Errorf("got %q, want %q", err, want)
		}
		if !errors.Is(err, context.DeadlineExceeded) || !errors.Is(err, driver.ErrUnavailable) {
			t.Errorf("%q does not match both of its parts", err)
		}
	}
}
