package proc

import (
	"os"
	"path"
	"strings"
)

// firstLine is the start of an executable file, without the line feed.
type firstLine string

// readFirstLine returns an empty line if the file cannot be read.
func readFirstLine(name string) firstLine {
	if !isRegular(name) {
		return ""
	}
	f, err := os.Open(name)
	if err != nil {
		return ""
	}
	defer f.Close()
	buf := make([]byte, 256)
	n, _ := f.Read(buf)
	line, _, _ := strings.Cut(string(buf[:n]), "\n")
	return firstLine(line)
}

// interpreter returns the words after #!, if any.
func (l firstLine) interpreter() []string {
	if rest, ok := strings.CutPrefix(string(l), "#!"); ok {
		return strings.Fields(rest)
	}
	return nil
}

func (l firstLine) hasBOM() bool {
	s := string(l)
	return strings.HasPrefix(s, "\xef\xbb\xbf") || strings.HasPrefix(s, "\xff\xfe") || strings.HasPrefix(s, "\xfe\xff")
}

func (l firstLine) endsWithCR() bool { return strings.HasSuffix(string(l), "\r") }

func (l firstLine) isText() bool { return !strings.Contains(string(l), "\x00") }

// isShellScript reports whether the shell can read a file that names no interpreter.
func (l firstLine) isShellScript() bool {
	return l.isText() && !l.hasBOM() && !l.endsWithCR() && len(l.interpreter()) == 0
}

// passesCRToEnv reports whether env would start, but then search for a program whose
// name ends with a carriage return.
func (l firstLine) passesCRToEnv() bool {
	words := l.interpreter()
	return l.endsWithCR() && len(words) == 2 && path.Base(words[0]) == "env" && words[1][0] != '-'
}
