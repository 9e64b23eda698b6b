package testutil

import (
	"errors"
	"slices"
	"strings"
	"testing"
)

// WantError returns a check that fails a test unless an error matches class and contains text.
// The message must also be one line, and have none of the secrets that the package's tests use.
func WantError(secrets ...string) func(tb testing.TB, err, class error, text string) {
	return func(tb testing.TB, err, class error, text string) {
		tb.Helper()
		has := func(part string) bool { return strings.Contains(err.Error(), part) }
		if !errors.Is(err, class) || !has(text) || has("\n") || slices.ContainsFunc(secrets, has) {
			tb.Errorf("got the error %q; want %q with %q, in one line and without a secret", err, class, text)
		}
	}
}

// WantIs fails the test unless err, the result of the call that what describes, matches want.
func WantIs(tb testing.TB, what string, err, want error) {
	tb.Helper()
	if !errors.Is(err, want) {
		tb.Errorf("%s: got the error %v, want %v", what, err, want)
	}
}
