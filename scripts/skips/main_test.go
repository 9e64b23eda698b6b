package main

import (
	"fmt"
	"strings"
	"testing"
)

// skipped returns the events of a test that skips.
func skipped(test, reason string) string {
	return fmt.Sprintf(`{"Action":"output","Package":"p","Test":%[1]q,"Output":"    a_test.go:1: %[2]s\n"}
{"Action":"output","Package":"p","Test":%[1]q,"Output":"--- SKIP: %[1]s (0.00s)\n"}
{"Action":"skip","Package":"p","Test":%[1]q}
`, test, reason)
}

func TestReport(t *testing.T) {
	missing := skipped("TestA", "missing gcc") + skipped("TestB", "missing gcc")
	const listed = "SKIP p: missing gcc (TestA and 1 more)\n"
	for name, c := range map[string]struct {
		events, want  string
		inCI, wantErr bool
	}{
		"not applicable":        {events: skipped("TestA", "not applicable: needs root"), inCI: true},
		"package without tests": {events: `{"Action":"skip","Package":"p"}`, inCI: true},
		"missing":               {events: missing, want: listed},
		"missing in CI":         {events: missing, want: listed, inCI: true, wantErr: true},
		"log after the reason":  {events: strings.Replace(missing, "--- SKIP", "    b.go:1: transcript", 1), want: listed},
		"other reason":          {events: skipped("TestA", "slow"), want: "SKIP p: slow (TestA)\n", wantErr: true},
		"truncated input":       {events: `{"Action":`, wantErr: true},
	} {
		t.Run(name, func(t *testing.T) {
			var out strings.Builder
			err := report(&out, strings.NewReader(c.events), c.inCI)
			if out.String() != c.want || (err != nil) != c.wantErr {
				t.Errorf("got %q and error %v, want %q and an error: %v", out.String(), err, c.want, c.wantErr)
			}
		})
	}
}
