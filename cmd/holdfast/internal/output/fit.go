package output

import (
	"slices"
	"strings"
)

// optionalColumns are those that "holdfast ls" omits on a narrow terminal, the most useful first.
var optionalColumns = []string{"WHAT", "HOST", "PID", "SINCE", "LEFT", "TOKEN"}

// textWidths has the columns with users' text, and how much of each matters more than an
// optional column.
var textWidths = map[string]int{"NAME": 40, "NOTE": 24, "WHAT": 16, "HOST": 16}

const minTextWidth = len("deadlock")

// fitList omits columns of "holdfast ls" and shortens its texts, so that the rows fit into width.
func fitList(rows [][]string, width int) [][]string {
	sizes := fitColumns(rows[0], columnWidths(rows), width)
	fitted := make([][]string, len(rows))
	for r, row := range rows {
		for i, cell := range row {
			if rows[0][i] == "NAME" {
				cell = cutMiddle(cell, sizes[i])
			}
			if sizes[i] > 0 {
				fitted[r] = append(fitted[r], truncate(cell, sizes[i]))
			}
		}
	}
	return fitted
}

// cutMiddle shortens s to at most n columns. Names often differ only at their ends.
func cutMiddle(s string, n int) string {
	if displayWidth(s) <= n {
		return s
	}
	return truncate(s, n-n/2) + strings.TrimLeft(widths.TruncateLeft(s, displayWidth(s)-n/2, ""), " ")
}

// fitColumns returns the width of each column, or 0 to omit it.
func fitColumns(header []string, full []int, width int) []int {
	sizes, free := make([]int, len(header)), width+columnGap
	add := func(i int, required bool) {
		size := full[i]
		if limit, ok := textWidths[header[i]]; ok {
			size = min(size, limit)
		}
		if required || size+columnGap <= free {
			sizes[i], free = size, free-size-columnGap
		}
	}
	for i, name := range header {
		if !slices.Contains(optionalColumns, name) {
			add(i, true)
		}
	}
	for _, name := range optionalColumns {
		add(slices.Index(header, name), false)
	}
	// The widest text gives up what is missing, and the texts take turns to take what is left.
	for before := 0; free != before; {
		before = free
		for i, name := range header {
			switch {
			case textWidths[name] == 0 || sizes[i] == 0:
			case free < 0 && sizes[i] > minTextWidth && isWidestText(header, sizes, i):
				sizes[i], free = sizes[i]-1, free+1
			case free > 0 && sizes[i] < full[i]:
				sizes[i], free = sizes[i]+1, free-1
			}
		}
	}
	return sizes
}

func isWidestText(header []string, sizes []int, column int) bool {
	for i, name := range header {
		if textWidths[name] > 0 && sizes[i] > sizes[column] {
			return false
		}
	}
	return true
}
