// Manpages writes a man page for each subcommand of holdfast. It is a separate program, so that
// the command does not link a Markdown renderer.
//
//	go run ./cmd/holdfast/internal/manpages DIR VERSION
//
// The date of the pages is SOURCE_DATE_EPOCH, if that is set.
package main

import (
	"bytes"
	"cmp"
	"fmt"
	"log"
	"os"
	"path/filepath"
	"regexp"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/cobra/doc"
	"github.com/spf13/pflag"

	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/cli"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/help"
)

func main() {
	log.SetFlags(0)
	if len(os.Args) != 3 {
		log.Fatal("usage: manpages DIR VERSION")
	}
	if err := writePages(cli.Commands(), os.Args[1], os.Args[2]); err != nil {
		log.Fatal(err)
	}
}

// writePages writes the pages of c and its subcommands into dir. Each page has a section for
// each topic that its command's help lists.
func writePages(c *cobra.Command, dir, version string) error {
	// The help of the shells' subcommands comes from cobra, and is Markdown already.
	if !c.HasParent() || c.Parent().Name() != "completion" {
		c.Long = markdown(cmp.Or(c.Long, c.Short+"."))
	}
	c.Long += options(c)
	if notes := c.Annotations[help.Notes]; notes != "" {
		c.Long += "\n\n# NOTES\n\n" + markdown(notes)
	}
	for _, t := range help.Related(c, cli.Topics()) {
		text, examples, _ := strings.Cut(t.Text, "\n\nExamples:\n")
		c.Long += "\n\n# " + strings.ToUpper(t.Name) + "\n\n" + markdown(text)
		if examples != "" {
			c.Long += "\n\nExamples:\n\n```\n" + unindent(examples) + "\n```"
		}
	}
	c.Example = unindent(c.Example)
	c.DisableAutoGenTag = true

	name := strings.ReplaceAll(c.CommandPath(), " ", "-")
	header := &doc.GenManHeader{Title: strings.ToUpper(name), Source: "Holdfast " + version, Manual: "Holdfast Manual"}
	var page bytes.Buffer
	if err := doc.GenMan(c, header, &page); err != nil {
		return err
	}
	if err := os.WriteFile(filepath.Join(dir, name+".1"), []byte(noHyphenation+keepASCII(page.String())), 0o644); err != nil {
		return err
	}
	for _, sub := range c.Commands() {
		if !sub.IsAvailableCommand() {
			continue
		}
		if err := writePages(sub, dir, version); err != nil {
			return err
		}
	}
	return nil
}

func unindent(examples string) string { return strings.ReplaceAll("\n"+examples, "\n  ", "\n")[1:] }

// noHyphenation keeps the names of flags and fields in one piece.
const noHyphenation = ".nr HY 0\n"

// keepASCII stops roff from making hyphens and quotes typographic, which would break commands
// that the reader copies.
var keepASCII = strings.NewReplacer(`\-`, `\-`, `-`, `\-`, `'`, `\(aq`).Replace

// options returns the section that lists the flags of c, and hides them from cobra, which
// would show each with its zero value in place of the argument's name.
func options(c *cobra.Command) string {
	text, groups := "\n\n# OPTIONS", help.Flags(c)
	for _, g := range groups {
		if len(groups) > 1 {
			text += "\n\n### " + g.Title
		}
		for _, f := range g.Flags {
			term := "**--" + f.Name + "**"
			if f.Shorthand != "" {
				term = "**-" + f.Shorthand + "**, " + term
			}
			if f.Argument != "" {
				term += " *" + escape(f.Argument) + "*"
			}
			text += fmt.Sprintf("\n\n%s\n: %s", term, escape(f.Usage))
		}
	}
	c.Flags().VisitAll(func(f *pflag.Flag) { f.Hidden = true })
	return text
}

// tableRow matches the first line of a row in a help text: a term, two spaces and a description.
var tableRow = regexp.MustCompile(`^ *(\S+)  +(\S.*)`)

// markdown converts a help text. Its tables become definition lists, which fit any width.
func markdown(text string) string {
	var b strings.Builder
	inTable := false
	for line := range strings.SplitSeq(text, "\n") {
		row := tableRow.FindStringSubmatch(line)
		switch {
		case row != nil:
			fmt.Fprintf(&b, "\n\n**%s**\n: %s ", escape(row[1]), escape(row[2]))
			inTable = true
			continue
		case line == "", inTable && line[0] != ' ':
			b.WriteString("\n\n")
			inTable = false
		}
		if line != "" {
			b.WriteString(escape(strings.TrimSpace(line)) + " ")
		}
	}
	return b.String()
}

var markup = regexp.MustCompile("[\\\\`*_\\[\\]<>&~|]")

// escape makes Markdown show text as it is.
func escape(text string) string { return markup.ReplaceAllString(text, `\$0`) }
