package table

import (
	"regexp"

	"github.com/holdfast-go/holdfast/fence/internal/token"
)

// A Statement is about one lease. In its file, $1 is the name and $2 the token. The Python
// and Node clients run the same files.
type Statement struct {
	// Text has the dialect's placeholders. It is empty if the dialect needs no such statement.
	Text string

	parameters []string // "$1" or "$2" for each argument
}

var (
	parameter = regexp.MustCompile(`\$[12]`)
	comment   = regexp.MustCompile(`(?m)^--.*\n`)
)

func newStatement(dialect, text string) Statement {
	text = comment.ReplaceAllString(text, "")
	s := Statement{text, parameter.FindAllString(text, -1)}
	if dialect != "postgres" { // Its statements use each parameter once, in order.
		s.Text = parameter.ReplaceAllString(text, "?")
	}
	return s
}

// Args returns the arguments of Text.
func (s Statement) Args(lease token.Lease) []any {
	args := make([]any, len(s.parameters))
	for i, p := range s.parameters {
		if p == "$1" {
			args[i] = lease.Name()
		} else {
			args[i] = lease.Token()
		}
	}
	return args
}
