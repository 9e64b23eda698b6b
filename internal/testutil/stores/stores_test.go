package stores

import (
	"fmt"
	"strings"
	"testing"
)

type errorLog struct {
	testing.TB
	text string
}

func (l *errorLog) Errorf(format string, args ...any) { l.text += fmt.Sprintf(format, args...) }

func TestCheckCovered(t *testing.T) {
	var names []string
	for _, s := range All() {
		names = append(names, s.Name)
	}
	first := names[0]
	for _, c := range []struct {
		names  []string
		reason string
		want   string
	}{
		{names, "", ""},
		{names[1:], "it has no server", ""},
		{names[1:], "", "these tests do not run on " + first},
		{names, "it has no server", "these tests run on " + first},
	} {
		log := &errorLog{TB: t}
		CheckCovered(log, c.names, map[string]string{first: c.reason})
		if got, _, _ := strings.Cut(log.text, ";"); got != c.want {
			t.Errorf("CheckCovered(%q) with the reason %q reported %q, want %q", c.names, c.reason, log.text, c.want)
		}
	}
}
