//go:build soak && (linux || darwin || freebsd)

package compat

import (
	"bytes"
	"encoding/json"
	"fmt"
	"os"
	"strings"
	"testing"
)

// writeJSON writes a list of records, or a fixture, with one record on each line.
func writeJSON(t *testing.T, name string, value any) {
	text, err := json.Marshal(value)
	must(t, err)
	levels := 2 // the fixture's fields, and their records
	if text[0] == '[' {
		levels = 1
	}
	must(t, os.WriteFile(name, []byte(indentLevels(t, text, levels)+"\n"), 0o644))
}

// indentLevels indents only the outer levels of compact JSON. It copies each value as text, so
// integers stay exact.
func indentLevels(t *testing.T, text []byte, levels int) string {
	decoder := json.NewDecoder(bytes.NewReader(text))
	start, err := decoder.Token()
	must(t, err)
	opening, nested := start.(json.Delim)
	if levels == 0 || !nested || !decoder.More() {
		return string(text)
	}
	var elements []string
	for decoder.More() {
		label, inner := "", levels-1
		if opening == '{' {
			key, err := decoder.Token()
			must(t, err)
			quoted, err := json.Marshal(key)
			must(t, err)
			label = string(quoted) + ": "
			if key == "Nodes" {
				inner = 3 // Redis's nodes, their fields, and their keys
			}
		}
		var element json.RawMessage
		must(t, decoder.Decode(&element))
		elements = append(elements, label+indentLevels(t, element, inner))
	}
	body := strings.ReplaceAll(strings.Join(elements, ",\n"), "\n", "\n  ")
	return fmt.Sprintf("%v\n  %s\n%c", opening, body, text[len(text)-1])
}
