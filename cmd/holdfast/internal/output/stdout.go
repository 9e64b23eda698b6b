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
	width, _ := screenSize()
	return width
}

// screenSize returns the size of standard output. The height is 0 unless it can be redrawn.
func screenSize() (width, height int) {
	width, height, err := term.GetSize(int(os.Stdout.Fd()))
	switch {
	case err != nil || width == 0:
		return 0, 0
	case os.Getenv("TERM") == "dumb":
		return width, 0
	}
	return width, height
}
