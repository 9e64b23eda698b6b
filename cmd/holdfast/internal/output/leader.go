package output

import (
	"strconv"
	"strings"
	"unicode/utf8"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/output/lockjson"
)

// LeaderLine formats a result of "holdfast leader" as one line that is safe to print on a
// terminal. As text, the line is empty only if there is no leader.
func LeaderLine(name string, l holdfast.Leader, asJSON bool) string {
	switch {
	case asJSON:
		line, _ := JSONLine(struct { // these types cannot fail
			Name   string           `json:"name"`
			Leader *lockjson.Leader `json:"leader,omitempty"`
		}{name, lockjson.NewLeader(l)})
		return line
	case l.Token == 0:
		return "\n"
	case l.Value == "" || !utf8.ValidString(l.Value) || strings.ContainsFunc(l.Value, Unprintable):
		return strconv.Quote(l.Value) + "\n"
	}
	return l.Value + "\n"
}
