package timeline

import "strings"

// Lines splits the stored output of a run. A carriage return ends a line too, as in a progress
// bar. The lines may have other control characters.
func Lines(output string) []string {
	output = strings.NewReplacer("\r\n", "\n", "\r", "\n").Replace(output)
	return strings.Split(strings.TrimRight(output, "\n"), "\n")
}
