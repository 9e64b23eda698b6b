package output

import "strings"

// foldFields continues the long lines of formatFields under their values. If width is not
// positive, or leaves no room for that, it returns text as it is.
func foldFields(text string, width int) string {
	indent := strings.Repeat(" ", labelWidth)
	if width <= labelWidth {
		return text
	}
	var b strings.Builder
	for line := range strings.Lines(text) {
		line = strings.TrimRight(line, " \n")
		for displayWidth(line) > width {
			head := widths.Truncate(line, width, "")
			if i := strings.LastIndexByte(head, ' '); i > len(indent) {
				head = head[:i]
			}
			if len(head) <= len(indent) { // no character fits
				break
			}
			b.WriteString(head + "\n")
			line = indent + strings.TrimLeft(line[len(head):], " ")
		}
		b.WriteString(line + "\n")
	}
	return b.String()
}
