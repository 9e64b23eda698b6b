package cli

import (
	"testing"

	"github.com/holdfast-go/holdfast/internal/lazyregexp"
)

// This package links every store and subcommand. An invalid pattern panics.
func TestEveryPatternCompiles(t *testing.T) {
	if lazyregexp.CompileAll() == 0 {
		t.Error("no patterns are declared")
	}
}
