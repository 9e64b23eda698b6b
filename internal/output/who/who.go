// Package who names a process in messages. The library's errors and the command share it.
package who

import (
	"fmt"
	"slices"
	"strings"
)

// Process returns "pid 7 on HOST", or "" if neither is known. Anyone who can write to the store
// controls the host, so it passes through quote.
func Process(host string, pid int, quote func(string) string) string {
	if host == "" && pid == 0 {
		return ""
	}
	return fmt.Sprintf("pid %d on %s", pid, quote(host))
}

// Program returns " (PROGRAM LABEL)" without the parts that are empty or repeated, or "" if both are empty.
func Program(program, label string, quote func(string) string) string {
	var words []string
	for _, word := range slices.Compact([]string{program, label}) {
		if word != "" {
			words = append(words, quote(word))
		}
	}
	if len(words) == 0 {
		return ""
	}
	return " (" + strings.Join(words, " ") + ")"
}
