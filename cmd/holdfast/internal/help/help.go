// Package help lays out the help of a command. The texts are in the subcommands' packages, and
// the man pages are made from them too. They must fit 80 columns.
package help

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"
)

// Keys of a command's annotations. Its Long is a short summary.
const (
	// Notes is the text that follows the flags, such as the exit codes.
	Notes = "help notes"
	// SeeAlso has the names of the related topics, separated by spaces.
	SeeAlso = "help topics"
	// FlagGroups has one line for each group of flags: a title, a colon and the flags' names.
	FlagGroups = "help flag groups"
	// CommandGroups has the same form, for subcommands.
	CommandGroups = "help command groups"
)

const width = 80

// A Topic is a long explanation, which "holdfast help NAME" prints.
type Topic struct {
	Name  string // unlike that of any subcommand
	Short string // for lists of topics
	Text  string
}

// Related returns the topics that belong to c. For the root, these are all.
func Related(c *cobra.Command, all []Topic) []Topic {
	if !c.HasParent() {
		return all
	}
	names := strings.Fields(c.Annotations[SeeAlso])
	return slices.DeleteFunc(slices.Clone(all), func(t Topic) bool { return !slices.Contains(names, t.Name) })
}

// Text returns the help of c. What most readers look for comes first.
func Text(c *cobra.Command, topics []Topic) string {
	usage := c.UseLine()
	if c.HasSubCommands() {
		usage = c.CommandPath() + " COMMAND [flags]"
	}
	parts := []string{"Usage:\n  " + usage, strings.TrimSpace(cmp.Or(c.Long, c.Short+"."))}
	if c.Example != "" {
		parts = append(parts, "Examples:\n"+c.Example)
	}
	var commands []row
	for _, sub := range c.Commands() {
		if !sub.Hidden {
			commands = append(commands, row{sub.Name(), sub.Short})
		}
	}
	parts = append(parts, groupedTables("Commands", commands, c.Annotations[CommandGroups])...)
	for _, g := range Flags(c) {
		rows := g.rows()
		parts = append(parts, table(g.Title, rows, indentOf(rows)))
	}
	parts = append(parts, c.Annotations[Notes])
	if c.HasParent() {
		parts = append(parts, TopicList(Related(c, topics), ""))
	}
	return strings.Join(slices.DeleteFunc(parts, func(p string) bool { return p == "" }), "\n\n") + "\n"
}

// TopicList returns the names and summaries of topics, in groups of the form of [FlagGroups].
func TopicList(topics []Topic, groups string) string {
	var rows []row
	for _, t := range topics {
		rows = append(rows, row{t.Name, t.Short})
	}
	return strings.TrimSpace(strings.Join(groupedTables("More in holdfast help TOPIC", rows, groups), "\n\n"))
}

type row struct{ term, description string }

// groupedTables returns a table for each line of groups, and a last one with the title for the
// remaining rows. Their descriptions start in the same column.
func groupedTables(title string, rows []row, groups string) (tables []string) {
	indent := indentOf(rows)
	rest := slices.Clone(rows)
	for line := range strings.Lines(groups) {
		heading, terms, _ := strings.Cut(line, ":")
		var group []row
		for term := range strings.FieldsSeq(terms) {
			if i := slices.IndexFunc(rest, func(r row) bool { return r.term == term }); i >= 0 {
				group = append(group, rest[i])
				rest = slices.Delete(rest, i, i+1)
			}
		}
		tables = append(tables, table(heading, group, indent))
	}
	return append(tables, table(title, rest, indent))
}

// indentOf returns the width that the terms of rows need.
func indentOf(rows []row) (indent int) {
	for _, r := range rows {
		indent = max(indent, len("  "+r.term+" "))
	}
	return indent
}

// table aligns and wraps the descriptions. It returns "" if there are no rows.
func table(title string, rows []row, indent int) string {
	if len(rows) == 0 {
		return ""
	}
	lines := []string{title + ":"}
	for _, r := range rows {
		line := fmt.Sprintf("%-*s", indent, "  "+r.term)
		for word := range strings.FieldsSeq(r.description) {
			if len(line+" "+word) > width {
				lines, line = append(lines, line), strings.Repeat(" ", indent)
			}
			line += " " + word
		}
		lines = append(lines, line)
	}
	return strings.Join(lines, "\n")
}
