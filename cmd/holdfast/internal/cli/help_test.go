package cli

import (
	"slices"
	"strings"
	"testing"

	"github.com/spf13/cobra"

	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/help"
)

// allCommands returns c and its subcommands, except for cobra's own.
func allCommands(c *cobra.Command) []*cobra.Command {
	all := []*cobra.Command{c}
	for _, sub := range c.Commands() {
		if sub.Name() != "completion" {
			all = append(all, allCommands(sub)...)
		}
	}
	return all
}

func allHelp() map[string]string {
	texts := map[string]string{}
	for _, c := range allCommands(Commands()) {
		texts[c.CommandPath()] = help.Text(c, Topics())
	}
	for _, t := range readable() {
		texts[t.Name] = t.Text
	}
	return texts
}

func TestHelpFits80Columns(t *testing.T) {
	for name, text := range allHelp() {
		for line := range strings.SplitSeq(text, "\n") {
			if len(line) > 80 {
				t.Errorf("%s: %q is too long", name, line)
			}
		}
	}
}

func TestRootHelpFitsOneScreen(t *testing.T) {
	if n := strings.Count(help.Text(Commands(), Topics()), "\n"); n > 60 {
		t.Errorf("holdfast --help has %d lines, want at most 60", n)
	}
}

func TestListOfTopicsNamesEachOne(t *testing.T) {
	list := allHelp()["topics"]
	for _, topic := range Topics() {
		if !strings.Contains(list, "\n  "+topic.Name+" ") {
			t.Errorf("holdfast help topics lacks %s:\n%s", topic.Name, list)
		}
	}
}

func TestSummariesAreShort(t *testing.T) {
	for _, c := range allCommands(Commands()) {
		if n := strings.Count(c.Long, "\n") + 1; n > 4 {
			t.Errorf("%s has %d lines before its examples; move some to a topic", c.CommandPath(), n)
		}
	}
}

func TestCommandsListExactlyTheTopics(t *testing.T) {
	var listed, names []string
	for _, c := range allCommands(Commands()) {
		listed = append(listed, strings.Fields(c.Annotations[help.SeeAlso])...)
	}
	for _, topic := range Topics() {
		names = append(names, topic.Name)
		if c, _, _ := Commands().Find([]string{topic.Name}); c.HasParent() {
			t.Errorf("a subcommand hides the topic %s", topic.Name)
		}
	}
	slices.Sort(listed)
	slices.Sort(names)
	if listed = slices.Compact(listed); !slices.Equal(listed, names) {
		t.Errorf("the commands list %v, want %v", listed, names)
	}
}

func TestHelpGroupsEveryCommandAndTopicOnce(t *testing.T) {
	root := Commands()
	var commands, topics []string
	for _, c := range root.Commands() {
		commands = append(commands, c.Name())
	}
	for _, topic := range Topics() {
		topics = append(topics, topic.Name)
	}
	for groups, want := range map[string][]string{commandGroups: commands, topicGroups: topics} {
		var got []string
		for line := range strings.Lines(groups) {
			_, names, _ := strings.Cut(line, ":")
			got = append(got, strings.Fields(names)...)
		}
		slices.Sort(got)
		slices.Sort(want)
		if !slices.Equal(got, want) {
			t.Errorf("the groups have %v, want %v", got, want)
		}
	}
}
