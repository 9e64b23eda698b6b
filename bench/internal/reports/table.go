package reports

import (
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
	"text/tabwriter"

	"github.com/dustin/go-humanize"

	"github.com/holdfast-go/holdfast/bench/internal/workloads"
)

// A table is lines of Markdown cells. The first line is the header.
type table [][]string

const noValue = "–"

func (t table) plain() string {
	var out strings.Builder
	w := tabwriter.NewWriter(&out, 0, 0, 2, ' ', 0)
	for _, line := range t {
		fmt.Fprintln(w, strings.NewReplacer("`", "", "**", "").Replace(strings.Join(line, "\t")))
	}
	w.Flush()
	return out.String()
}

func (t table) markdown() string {
	var out strings.Builder
	for i, line := range t {
		fmt.Fprintf(&out, "| %s |\n", strings.Join(line, " | "))
		if i == 0 {
			fmt.Fprintf(&out, "|%s\n", strings.Repeat(" --- |", len(line)))
		}
	}
	return out.String()
}

// summary formats the median, and the range unless its ends print the same.
func summary(all []float64) string {
	if len(all) == 0 {
		return noValue
	}
	least, most := formatNumber(slices.Min(all)), formatNumber(slices.Max(all))
	if least == most {
		return least
	}
	return fmt.Sprintf("%s [%s–%s]", formatNumber(workloads.Median(all)), least, most)
}

// formatNumber formats v with three significant digits, or as an integer from 100 up.
func formatNumber(v float64) string {
	if math.Abs(v) < 100 {
		return strconv.FormatFloat(v, 'g', 3, 64)
	}
	return humanize.Comma(int64(math.Round(v)))
}
