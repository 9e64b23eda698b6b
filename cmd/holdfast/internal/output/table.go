package output

import (
	"strings"

	"github.com/mattn/go-runewidth"
)

const columnGap = 2

// table aligns rows in columns. If width is positive, it truncates long cells and
// lines to fit, so the most important columns should come first.
func table(rows [][]string, width int) string {
	if width > 0 {
		for _, row := range rows {
			for i, cell := range row {
				row[i] = truncate(cell, max(width*2/5, 8))
			}
		}
	}
	return align(rows, width)
}

func columnWidths(rows [][]string) []int {
	columns := make([]int, len(rows[0]))
	for _, row := range rows {
		for i, cell := range row {
			columns[i] = max(columns[i], displayWidth(cell))
		}
	}
	return columns
}

// align is like table, but truncates only lines.
func align(rows [][]string, width int) string {
	columns := columnWidths(rows)
	var b strings.Builder
	for _, row := range rows {
		var line strings.Builder
		for i, cell := range row {
			line.WriteString(cell + strings.Repeat(" ", columns[i]-displayWidth(cell)+columnGap))
		}
		text := strings.TrimRight(line.String(), " ")
		if width > 0 {
			text = truncate(text, width)
		}
		b.WriteString(text + "\n")
	}
	return b.String()
}

// widths ignores the locale, so that the layout is the same everywhere. Characters
// of ambiguous width, such as "…", count as one column.
var widths = &runewidth.Condition{StrictEmojiNeutral: true}

// displayWidth returns the number of terminal columns that s occupies.
func displayWidth(s string) int { return widths.StringWidth(s) }

// truncate shortens s to at most n terminal columns.
func truncate(s string, n int) string { return widths.Truncate(s, n, "…") }
