package main

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/cli"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/help"
)

// Markdown and roff give a meaning to many characters of a help text. None may get lost.
func TestPagesHaveTheWholeHelp(t *testing.T) {
	commands := func() *cobra.Command {
		root := cli.Commands()
		root.Long += "\n\nUse *a* or _b_, `c`, <FILE>, [d](e) and &amp; as they are."
		return root
	}
	dir := t.TempDir()
	if err := writePages(commands(), dir, "v1.2.3"); err != nil {
		t.Fatal(err)
	}
	checkPages(t, commands(), dir)
}

func TestPageOfRunHasGroupsAndTopics(t *testing.T) {
	dir := t.TempDir()
	if err := writePages(cli.Commands(), dir, "v1.2.3"); err != nil {
		t.Fatal(err)
	}
	roff, err := os.ReadFile(filepath.Join(dir, "holdfast-run.1"))
	if err != nil {
		t.Fatal(err)
	}
	for _, heading := range []string{".SS Waiting", ".SH NOTES", ".SH SIGNALS", ".SH EXAMPLE"} {
		if !strings.Contains(string(roff), "\n"+heading+"\n") {
			t.Errorf("the page lacks %q", heading)
		}
	}
}

func checkPages(t *testing.T, c *cobra.Command, dir string) {
	name := strings.ReplaceAll(c.CommandPath(), " ", "-") + ".1"
	roff, err := os.ReadFile(filepath.Join(dir, name))
	if err != nil {
		t.Fatal(err)
	}
	page := plainText(string(roff))
	parts := append(strings.Split(c.Long+"\n\n"+c.Annotations[help.Notes], "\n\n"), c.Example, c.UseLine())
	for _, topic := range help.Related(c, cli.Topics()) {
		parts = append(parts, strings.Split(topic.Text, "\n\n")...)
	}
	c.Flags().VisitAll(func(f *pflag.Flag) {
		if _, usage := pflag.UnquoteUsage(f); usage != "" && !f.Hidden {
			parts = append(parts, "--"+f.Name, usage)
		}
	})
	for _, part := range parts {
		if want := singleSpaced(part); !strings.Contains(page, want) {
			t.Errorf("%s lacks %q", name, want)
		}
	}
	for _, sub := range c.Commands() {
		if sub.IsAvailableCommand() && c.Name() != "completion" {
			checkPages(t, sub, dir)
		}
	}
}

// plainText removes the requests and font changes from a page.
func plainText(roff string) string {
	text := regexp.MustCompile(`(?m)^[.'].*|\\f[BIPR]|\\&`).ReplaceAllString(roff, "")
	return singleSpaced(strings.NewReplacer(`\-`, `-`, `\(aq`, `'`, `\\`, `\`).Replace(text))
}

func singleSpaced(text string) string { return strings.Join(strings.Fields(text), " ") }
