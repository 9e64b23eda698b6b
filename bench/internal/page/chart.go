package page

import (
	"fmt"
	"html"
	"regexp"
	"strconv"
	"strings"
)

// Sizes in pixels.
const (
	margin     = 20
	panelWidth = 420
	labelWidth = 136
	barWidth   = 205
	lineHeight = 21
	headHeight = 44

	captionHeight = 32
)

// The chart has its own background, because a page's theme can differ from the system's.
const style = `<style>
text { font: 13px system-ui, "Segoe UI", Helvetica, Arial, sans-serif; fill: #1f2328 }
.caption { font-size: 17px; font-weight: 600 }
.title { font-size: 14px; font-weight: 600 }
.unit { font-size: 12px; fill: #59636e }
.page { fill: #fff } .own { fill: #0969da } .peer { fill: #8c959f }
@media (prefers-color-scheme: dark) {
  text { fill: #f0f6fc } .unit { fill: #9198a1 }
  .page { fill: #0d1117 } .own { fill: #4493f8 } .peer { fill: #656c76 }
}
</style>
`

// ChartOf draws the chart of the performance page from its tables. It leaves out the holds
// without work, whose rates no real program gets.
func ChartOf(file string) (string, error) {
	var tables []string
	for _, name := range []string{"turns", "singles", "sale", "libraries"} {
		table, err := Section(file, name)
		if err != nil {
			return "", err
		}
		tables = append(tables, omittedLines.ReplaceAllString(table, ""))
	}
	return chart(tables...), nil
}

var omittedLines = regexp.MustCompile(`(?m)^\|[^|]*1 µs.*\n`)

// chart draws Markdown tables as SVG, with a panel of bars for each line. A header has the
// caption and the libraries, and a line begins with "title (unit)". A cell without a number
// has no bar.
func chart(tables ...string) string {
	var body strings.Builder
	bottom := margin
	for _, table := range tables {
		bottom = drawTable(&body, table, bottom)
	}
	return fmt.Sprintf(`<svg xmlns="http://www.w3.org/2000/svg" width="%d" height="%d" viewBox="0 0 %[1]d %[2]d" role="img">
<title>Holdfast and other lock libraries on Redis</title>
%s<rect class="page" width="100%%" height="100%%" rx="6"/>
%s</svg>
`, margin+2*panelWidth, bottom, style, body.String())
}

// drawTable draws a table's caption and panels below top, and returns their lower edge.
func drawTable(out *strings.Builder, table string, top int) (bottom int) {
	var lines [][]string
	for line := range strings.Lines(strings.TrimSpace(table)) {
		lines = append(lines, strings.Split(strings.Trim(line, "|\r\n"), "|"))
	}
	if len(lines) < 2 {
		return top
	}
	fmt.Fprintf(out, `<text class="caption" x="%d" y="%d">%s</text>`+"\n", margin, top+16, text(lines[0][0]))
	bottom = top + captionHeight
	for i, line := range lines[2:] {
		if i%2 == 0 {
			top = bottom
		}
		fmt.Fprintf(out, "<g transform=\"translate(%d %d)\">\n", margin+i%2*panelWidth, top)
		bottom = max(bottom, top+drawPanel(out, line[0], barsOf(lines[0][1:], line[1:]))+margin)
		out.WriteString("</g>\n")
	}
	return bottom
}

type bar struct {
	library, label string
	value          float64
}

func barsOf(libraries, cells []string) (bars []bar) {
	for i, cell := range cells {
		if v, err := strconv.ParseFloat(strings.ReplaceAll(text(cell), ",", ""), 64); err == nil {
			bars = append(bars, bar{text(libraries[i]), text(cell), v})
		}
	}
	return bars
}

func text(cell string) string { return html.EscapeString(strings.TrimSpace(cell)) }

// drawPanel draws bars on a linear scale from zero, and returns the panel's height.
func drawPanel(out *strings.Builder, heading string, bars []bar) int {
	title, unit, _ := strings.Cut(strings.TrimSuffix(text(heading), ")"), " (")
	better := "lower"
	if strings.HasSuffix(unit, "/s") {
		better = "higher"
	}
	fmt.Fprintf(out, `<text class="title" y="14">%s</text><text class="unit" y="32">%s, %s is better</text>`+"\n", title, unit, better)
	var most float64
	for _, b := range bars {
		most = max(most, b.value)
	}
	for i, b := range bars {
		y, width, class := headHeight+i*lineHeight, 1, "peer"
		if b.value > 0 {
			width = max(1, int(b.value/most*barWidth))
		}
		if strings.HasPrefix(b.library, "Holdfast") {
			class = "own"
		}
		fmt.Fprintf(out, `<text y="%d">%s</text><rect class="%s" x="%d" y="%d" width="%d" height="15"/><text x="%d" y="%[1]d">%[8]s</text>`+"\n",
			y+12, b.library, class, labelWidth, y, width, labelWidth+width+6, b.label)
	}
	return headHeight + len(bars)*lineHeight
}
