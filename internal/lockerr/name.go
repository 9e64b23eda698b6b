package lockerr

import (
	"errors"
	"fmt"

	"github.com/holdfast-go/holdfast/driver"
)

// ErrLongName marks the refusal of a name that exceeds the limit of one store.
var ErrLongName = errors.New("the name is too long")

// shownRunes is how much an error shows of a name that is too long.
const shownRunes = 32

// QuoteName quotes a name for the message of err. It gives only the start of a name that is too
// long, because such a name is made from input, which may contain a secret.
func QuoteName(name string, err error) string {
	tooLong := len(name) > driver.MaxNameBytes || errors.Is(err, ErrLongName)
	if tooLong && len(name) > shownRunes {
		return fmt.Sprintf("%.*q…", shownRunes, name)
	}
	return fmt.Sprintf("%q", name)
}
