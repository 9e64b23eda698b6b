package output

import (
	"fmt"
	"reflect"
	"slices"
	"strings"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/output/shellquote"
)

const (
	// reportWidth is the maximum width of a report. Longer lines are hard to read.
	reportWidth = 80
	// reportMargin is the width of the label column.
	reportMargin = 10
)

// Report formats doctor's findings for a terminal of the given width, or 0 if there
// is no terminal. Settings are never wrapped, so that they can be copied.
func Report(findings []holdfast.Finding, sanitize func(string) string, width int) string {
	if width == 0 || width > reportWidth {
		width = reportWidth
	}
	var b strings.Builder
	for _, g := range groupFindings(findings) {
		f := g.Finding
		if f.Severity == holdfast.Fine {
			text := f.Check + ": " + f.Found
			if len(g.nodes) > 0 {
				text += " [" + formatNodes(g.nodes) + "]"
			}
			writeWrapped(&b, "fine", sanitize(text), width)
			continue
		}
		label := f.Severity.String()
		if f.Severity >= holdfast.Warning {
			label = strings.ToUpper(label)
		}
		writeWrapped(&b, label, sanitize(f.Found), width)
		writeWrapped(&b, "  on", sanitize(strings.Join(g.nodes, ", ")), width)
		writeWrapped(&b, "  risk", sanitize(f.Risk), width)
		writeWrapped(&b, "  remedy", sanitize(f.Remedy), width)
		column := 10
		for _, s := range f.Settings {
			column = max(column, len(s.Where))
		}
		for _, s := range f.Settings {
			fmt.Fprintf(&b, "%*s%-*s  %s\n", reportMargin, "", column, s.Where, sanitize(shellquote.Setting(s)))
		}
		b.WriteString("\n")
	}
	return b.String()
}

// findingGroup is a finding and the servers that it applies to.
type findingGroup struct {
	holdfast.Finding
	nodes []string
}

// groupFindings merges findings that differ only in their server, in order of first
// appearance.
func groupFindings(findings []holdfast.Finding) (groups []findingGroup) {
	for _, f := range findings {
		node := f.Node
		f.Node = ""
		i := slices.IndexFunc(groups, func(g findingGroup) bool { return reflect.DeepEqual(g.Finding, f) })
		if i < 0 || node == "" {
			i = len(groups)
			groups = append(groups, findingGroup{Finding: f})
		}
		if node != "" {
			groups[i].nodes = append(groups[i].nodes, node)
		}
	}
	return groups
}

func formatNodes(nodes []string) string {
	if len(nodes) == 1 {
		return nodes[0]
	}
	return fmt.Sprintf("%d nodes", len(nodes))
}

// Summary counts findings by severity, as in "1 critical, 2 warnings, 7 fine". The
// same finding on several servers counts once.
func Summary(findings []holdfast.Finding) string {
	counts := map[holdfast.Severity]int{}
	for _, g := range groupFindings(findings) {
		counts[g.Severity]++
	}
	var parts []string
	for s := holdfast.Critical; s >= holdfast.Fine; s-- {
		n, word := counts[s], s.String()
		if s == holdfast.Warning && n > 1 {
			word += "s"
		}
		if n > 0 {
			parts = append(parts, fmt.Sprintf("%d %s", n, word))
		}
	}
	return strings.Join(parts, ", ")
}

// writeWrapped writes label and, beside it, the word-wrapped text.
func writeWrapped(b *strings.Builder, label, text string, width int) {
	for _, line := range wrapWords(text, width-reportMargin) {
		fmt.Fprintf(b, "%-*s%s\n", reportMargin, label, line)
		label = ""
	}
}

// Paragraph wraps text to the width of a report.
func Paragraph(text string) string { return strings.Join(wrapWords(text, reportWidth), "\n") + "\n" }

func wrapWords(text string, width int) (lines []string) {
	for word := range strings.FieldsSeq(text) {
		last := len(lines) - 1
		if last >= 0 && displayWidth(lines[last])+1+displayWidth(word) <= width {
			lines[last] += " " + word
		} else {
			lines = append(lines, word)
		}
	}
	return lines
}
