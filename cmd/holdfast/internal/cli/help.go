package cli

import (
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/argtext"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/cli/croncmd"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/cli/handlecmd"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/cli/inspectcmd"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/cli/latchcmd"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/cli/runcmd"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/cli/servecmd"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/cli/setupcmd"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/cli/unlockcmd"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/connect"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/exit"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/help"
)

const rootHelp = `Holdfast runs a command while holding a lock, so that only one process runs it
at a time. Its cron daemon runs each job of a crontab on one of several
machines, and its agent keeps locks for Python, Node and other languages. It
also shows who holds a lock, revokes stuck ones, and checks a store's settings.`

const commandGroups = `Run jobs: run cron elect
Lock from a script or another language: acquire renew release latch agent
See locks and jobs, and free a stuck lock: ls show jobs leader serve unlock
Set up a store: init doctor drill
Other commands: completion version help`

const topicGroups = `Running a job: kinds signals lost-lock environment nesting events flock
Scheduled jobs: crontab schedule attempts every
Leaders and scripts: elections handles latches
Seeing and freeing locks: listing json console revoking
Stores: stores setup`

const rootNotes = "holdfast help COMMAND shows its flags. holdfast help topics lists longer texts."

const rootExamples = `  # Wait for the lock and then run, or run only if the lock is free.
  holdfast run backup -- ./backup.sh
  holdfast run --no-wait backup -- ./backup.sh

  # Lock across machines, and run at most four at a time.
  holdfast run --store redis://redis.example --limit 4 builds -- make

  # Run each job of a crontab on one replica, or a service on one leader.
  export HOLDFAST_STORE=redis://redis.example
  holdfast cron shop crontab
  holdfast elect scheduler -- ./scheduler

  # List the held locks, and revoke one that is stuck.
  holdfast ls
  holdfast unlock backup`

// Topics returns all help topics.
func Topics() []help.Topic {
	return slices.Concat(connect.Topics, runcmd.Topics, croncmd.Topics, handlecmd.Topics, latchcmd.Topics, inspectcmd.Topics,
		unlockcmd.Topics, setupcmd.Topics, servecmd.Topics)
}

// readable returns what "holdfast help" can print besides the help of a command.
func readable() []help.Topic {
	index := help.Topic{Name: "topics", Short: "Read one of these with holdfast help TOPIC", Text: help.TopicList(Topics(), topicGroups)}
	return append(Topics(), index)
}

func newHelpCmd() *cobra.Command {
	return &cobra.Command{
		Use:                   "help [COMMAND | TOPIC]",
		Short:                 "Show help for a command or a topic",
		DisableFlagsInUseLine: true,
		ValidArgsFunction:     completeHelp,
		RunE: func(c *cobra.Command, args []string) error {
			command, rest, _ := c.Root().Find(args)
			if len(rest) == 0 {
				return command.Help()
			}
			for _, t := range readable() {
				if t.Name != rest[0] {
					continue
				}
				if len(rest) > 1 {
					return exit.Usagef("expected one help topic, got %d", len(rest))
				}
				c.Printf("%s\n\n%s\n", t.Short, t.Text)
				return nil
			}
			return exit.Usagef("unknown help topic %s; see holdfast help topics", argtext.Quote(rest[0]))
		},
	}
}

func completeHelp(c *cobra.Command, args []string, prefix string) (words []cobra.Completion, _ cobra.ShellCompDirective) {
	offer := func(name, short string) {
		if strings.HasPrefix(name, prefix) {
			words = append(words, cobra.CompletionWithDesc(name, short))
		}
	}
	if command, rest, _ := c.Root().Find(args); len(rest) == 0 {
		for _, sub := range command.Commands() {
			if sub.IsAvailableCommand() {
				offer(sub.Name(), sub.Short)
			}
		}
	}
	if len(args) == 0 {
		for _, t := range readable() {
			offer(t.Name, t.Short)
		}
	}
	return words, cobra.ShellCompDirectiveNoFileComp
}
