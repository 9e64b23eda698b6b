package inspectcmd

import (
	"cmp"
	"unicode/utf8"

	"github.com/spf13/cobra"

	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/cmdline"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/exit"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/help"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/output"
)

// lister implements "holdfast ls".
type lister struct {
	inspector
	all, watch bool
}

// NewLs returns the subcommand ls.
func NewLs(out *output.Printer) *cobra.Command {
	in := &lister{Out: out}
	c := &cobra.Command{
		Use:     "ls [flags] [PATTERN]",
		Short:   "List held locks",
		Long:    lsHelp,
		Example: lsExamples,
		Annotations: map[string]string{
			cmdline.Operands: cmdline.Pattern,
			help.Notes:       lsNotes,
			help.SeeAlso:     "stores listing json",
		},
		ValidArgsFunction: cobra.NoFileCompletions,
		RunE:              cmdline.Run(in.list),
	}
	in.RegisterWithJSON(c)
	c.Flags().BoolVarP(&in.all, "all", "a", false, "also list closed latches and the last run of each job")
	c.Flags().BoolVar(&in.watch, "watch", false, "keep running, and show each change")
	return c
}

func checkPattern(args []string) error {
	if len(args) > 1 {
		return exit.Usagef("expected one pattern, got %d; quote a pattern that contains * or ?", len(args))
	}
	if len(args) == 1 && !utf8.ValidString(args[0]) {
		return exit.Usagef("pattern %q is not UTF-8", args[0])
	}
	return nil
}

func (in *lister) list(c *cobra.Command, args []string) error {
	if err := cmp.Or(in.Resolve(c), checkPattern(args)); err != nil {
		return err
	}
	return in.WithStore(c.Context(), func() error {
		s, err := in.read(c.Context(), args)
		switch {
		case err != nil: // This ends a watch too, because the store's URL may be wrong.
			return err
		case in.watch:
			return in.follow(c.Context(), args, s)
		}
		return in.print(s)
	})
}

// print returns an error if s is incomplete.
func (in *lister) print(s output.Snapshot) (err error) {
	if in.JSON {
		err = output.WriteRecords(output.ListJSON(s.Entries)...)
	} else if len(s.Entries) > 0 {
		err = output.Write(output.List(s.Entries, output.StdoutWidth()))
	}
	if err != nil {
		return err
	}
	for _, note := range s.Notes {
		in.Out.Warnf("%s", note)
	}
	for _, err := range s.Failures {
		in.Out.PrintError(err)
	}
	if len(s.Failures) > 0 {
		return exit.Silent(exit.Code(s.Failures[0]))
	}
	return nil
}
