package output

import (
	"encoding/json"
	"strconv"
	"strings"
	"unicode/utf8"

	"github.com/holdfast-go/holdfast"
)

// Leader is the leader of an election in JSON.
type Leader struct {
	Value string `json:"value"`
	Token int64  `json:"token"`
	Host  string `json:"host,omitempty"`
	PID   int    `json:"pid,omitempty"`
}

// NewLeader converts l for JSON. It returns nil if there is no leader.
func NewLeader(l holdfast.Leader) *Leader {
	if l.Token == 0 {
		return nil
	}
	return &Leader{Value: l.Value, Token: l.Token, Host: l.Host, PID: l.PID}
}

// LeaderLine formats a result of "holdfast leader" as one line that is safe to print on a
// terminal. As text, the line is empty only if there is no leader.
func LeaderLine(name string, l holdfast.Leader, asJSON bool) string {
	switch {
	case asJSON:
		line, _ := json.Marshal(struct { // these types cannot fail
			Name   string  `json:"name"`
			Leader *Leader `json:"leader,omitempty"`
		}{name, NewLeader(l)})
		return string(escapeJSON(line)) + "\n"
	case l.Token == 0:
		return "\n"
	case l.Value == "" || !utf8.ValidString(l.Value) || strings.ContainsFunc(l.Value, Unprintable):
		return strconv.Quote(l.Value) + "\n"
	}
	return l.Value + "\n"
}
