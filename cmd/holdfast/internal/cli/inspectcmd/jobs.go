package inspectcmd

import (
	"cmp"
	"context"
	"slices"

	"github.com/spf13/cobra"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/cmdline"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/exit"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/help"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/lookup"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/output"
)

// NewJobs returns the subcommand jobs.
func NewJobs(out *output.Printer) *cobra.Command {
	in := &inspector{lookup.New(out)}
	c := &cobra.Command{
		Use:     "jobs [flags] [NAME | PATTERN]",
		Short:   "List scheduled jobs, or the runs of one",
		Long:    jobsHelp,
		Example: jobsExamples,
		Annotations: map[string]string{
			cmdline.Operands: cmdline.Pattern,
			help.Notes:       jobsNotes,
			help.SeeAlso:     "stores schedule json",
		},
		DisableFlagsInUseLine: true,
		ValidArgsFunction:     in.Complete,
		RunE: func(c *cobra.Command, args []string) error {
			if err := cmp.Or(in.Resolve(c), checkPattern(args)); err != nil {
				return exit.Wrap(err)
			}
			return exit.Wrap(in.WithStore(c.Context(), func() error { return in.printJobs(c.Context(), args) }))
		},
	}
	in.Register(c)
	in.RegisterJSON(c)
	return c
}

func (in *inspector) printJobs(ctx context.Context, args []string) error {
	jobs, err := in.findRecords(ctx, args)
	jobs = slices.DeleteFunc(jobs, func(r holdfast.Record) bool { return r.Kind != output.KindOnce })
	switch one := isLiteral(args); {
	case err != nil:
		return err
	case one && len(jobs) == 0:
		return exit.Errorf(exit.NotHeld, "job %q has no run on record%s", args[0], in.Store.LocationSuffix())
	case in.JSON:
		return output.WriteRecords(output.JobsJSON(jobs, one)...)
	case one:
		return in.showText(nil, jobs[0], nil)
	case len(jobs) == 0:
		in.Out.Warnf("no job was found%s", in.Store.LocationSuffix())
		return nil
	}
	return output.Write(output.JobList(jobs, output.StdoutWidth()))
}
