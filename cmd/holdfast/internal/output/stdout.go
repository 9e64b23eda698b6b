package output

import (
	"os"

	"golang.org/x/term"

	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/exit"
)

// Write writes a result to standard output in one call.
func Write(text string) error {
	if _, err := os.Stdout.WriteString(text); err != nil {
		return &exit.Error{Code: exit.WriteFailed, Err: err}
	}
	return nil
}

// StdoutWidth returns the width of standard output, or 0 if it is not a terminal.
func StdoutWidth() int {
	w, _, err := term.GetSize(int(os.Stdout.Fd()))
	if err != nil {
		return 0
	}
	return w
}
