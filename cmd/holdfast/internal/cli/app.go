// Package cli is the holdfast command: the table of its subcommands, and their dispatch.
//
// The subcommands are in the packages below this one. Package [cmdline] reads the command
// line, package [exit] defines the exit codes, and package [output] formats text and JSON.
package cli

import (
	"errors"
	"fmt"
	"os"

	"github.com/redis/go-redis/v9/logging"
	"github.com/spf13/cobra"

	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/cli/agentcmd"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/cli/croncmd"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/cli/drillcmd"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/cli/handlecmd"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/cli/inspectcmd"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/cli/latchcmd"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/cli/runcmd"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/cli/servecmd"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/cli/setupcmd"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/cli/unlockcmd"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/cmdline"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/exit"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/help"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/output"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/proc"
	"github.com/holdfast-go/holdfast/internal/onecommit"
)

// subcommands has the constructor of each subcommand that uses a store.
var subcommands = []func(*output.Printer) *cobra.Command{
	runcmd.NewRun, runcmd.NewElect, croncmd.NewCron,
	handlecmd.NewAcquire, handlecmd.NewRenew, handlecmd.NewRelease,
	latchcmd.NewLatch,
	inspectcmd.NewLs, inspectcmd.NewShow, inspectcmd.NewJobs, inspectcmd.NewLeader,
	unlockcmd.NewUnlock,
	setupcmd.NewInit, setupcmd.NewDoctor, drillcmd.NewDrill,
	servecmd.NewServe, agentcmd.NewAgent,
}

// Main runs holdfast and returns its exit code. As in os.Args, argv starts with the
// program name.
func Main(argv []string) int {
	if proc.RunAsRelay(argv) {
		return 0
	}
	if code, ok := proc.RunAsEcho(argv); ok {
		return code
	}
	logging.Disable() // go-redis would log failures that it also returns as errors.
	out := output.NewStderrPrinter()
	defer out.Flush()
	if err := onecommit.Check(); err != nil {
		err = fmt.Errorf("%w; in a clone, check out the commit that you want and run: go install ./cmd/holdfast", err)
		out.PrintError(&exit.Error{Code: exit.Usage, Err: err})
		return exit.Usage
	}
	return execute(newRootCmd(out), argv[1:], out)
}

// Commands returns the root of the command tree, for generating its manual.
func Commands() *cobra.Command { return newRootCmd(output.NewStderrPrinter()) }

// execute runs the subcommand that args select and prints its error.
func execute(root *cobra.Command, args []string, out *output.Printer) int {
	args, json, err := cmdline.Arrange(root, args)
	out.JSON = json // Applies until the flags are parsed.
	if err == nil {
		root.SetArgs(args)
		err = root.Execute()
	}
	out.ClearStatus()
	if err == nil {
		return 0
	}
	var coded *exit.Error
	if !errors.As(err, &coded) { // The error is from cobra.
		coded = &exit.Error{Code: exit.Usage, Err: fmt.Errorf("%w; see holdfast --help", err)}
	}
	if coded.Err != nil {
		out.PrintError(coded)
	}
	return coded.Code
}

func newRootCmd(out *output.Printer) *cobra.Command {
	root := &cobra.Command{
		Use:           "holdfast",
		Short:         "Run commands under a distributed lock",
		Long:          rootHelp,
		Example:       rootExamples,
		Annotations:   map[string]string{help.CommandGroups: commandGroups, help.Notes: rootNotes},
		SilenceErrors: true,
		SilenceUsage:  true,

		SuggestionsMinimumDistance: 2,
		PersistentPreRunE:          func(c *cobra.Command, args []string) error { return cmdline.ScreenNames(c, args, out) },
		RunE:                       func(c *cobra.Command, _ []string) error { return c.Help() },
	}
	root.SetErr(os.Stderr)
	root.SetOut(os.Stdout)
	root.SetFlagErrorFunc(cmdline.FlagError)
	root.Version = version()
	root.SetVersionTemplate(versionLine())
	for _, newCmd := range subcommands {
		root.AddCommand(newCmd(out))
	}
	root.AddCommand(newVersionCmd())
	root.SetHelpFunc(func(c *cobra.Command, _ []string) { c.Print(help.Text(c, Topics())) })
	root.SetHelpCommand(newHelpCmd())
	root.InitDefaultHelpCmd()
	root.InitDefaultCompletionCmd()
	if c, _, err := root.Find([]string{"completion"}); err == nil {
		for _, shell := range c.Commands() {
			shell.Args = cmdline.RejectArgs
		}
	}
	return root
}
