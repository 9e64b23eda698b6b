package unlockcmd

import (
	"errors"
	"strconv"
)

// tokenValue is a flag for a fencing token.
type tokenValue struct {
	value int64
	given bool
}

func (t *tokenValue) Type() string { return "N" }

func (t *tokenValue) String() string {
	if !t.given {
		return ""
	}
	return strconv.FormatInt(t.value, 10)
}

func (t *tokenValue) Set(s string) error {
	n, err := strconv.ParseInt(s, 10, 64)
	if err != nil || n < 0 {
		return errors.New("expected the number that holdfast show prints")
	}
	t.value, t.given = n, true
	return nil
}
