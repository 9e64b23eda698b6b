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
	"github.com/holdfast-go/holdfast/internal/output/listing"
)

// jobsCommand implements "holdfast jobs".
type jobsCommand struct {
	inspector
	pause, resume bool
}

// NewJobs returns the subcommand jobs.
func NewJobs(out *output.Printer) *cobra.Command {
	in := &jobsCommand{inspector: inspector{lookup.New(out)}}
	c := &cobra.Command{
		Use:     "jobs [flags] [NAME | PATTERN]",
		Short:   "List scheduled jobs or the runs of one, or pause one",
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
			return exit.Wrap(in.run(c, args))
		},
	}
	in.Register(c)
	in.RegisterJSON(c)
	c.Flags().BoolVar(&in.pause, "pause", false, "make holdfast cron skip the ticks of the job NAME")
	c.Flags().BoolVar(&in.resume, "resume", false, "end the pause of the job NAME")
	return c
}

func (in *jobsCommand) run(c *cobra.Command, args []string) error {
	ctx := c.Context()
	switch err := cmp.Or(in.Resolve(c), checkPattern(args)); {
	case err != nil:
		return err
	case !in.pause && !in.resume:
		return in.WithStore(ctx, func() error { return in.printJobs(ctx, args) })
	case in.pause && in.resume:
		return exit.Usagef("--pause and --resume cannot be used together")
	case len(args) == 0 || args[0] == "":
		return exit.Usagef("no job is named; give a NAME that holdfast jobs lists")
	}
	return in.WithStore(ctx, func() error { return in.changePause(ctx, args[0]) })
}

func (in *inspector) printJobs(ctx context.Context, args []string) error {
	jobs, err := in.findRecords(ctx, args)
	jobs = slices.DeleteFunc(jobs, func(r holdfast.Record) bool { return r.Kind != output.KindOnce })
	switch one := isLiteral(args); {
	case err != nil:
		return err
	case one && len(jobs) == 0:
		return in.unknownJobError(ctx, args[0])
	case in.JSON:
		return output.WriteRecords(output.JobsJSON(jobs, one)...)
	case one:
		return in.showText(nil, jobs[0], nil, nil)
	case len(jobs) == 0:
		in.Out.Warnf("no job was found%s", in.Store.LocationSuffix())
		return nil
	}
	return output.Write(output.JobList(jobs, output.StdoutWidth()))
}

func (in *inspector) unknownJobError(ctx context.Context, name string) error {
	hint := "; give one name, not a pattern"
	if !listing.IsPattern(name) {
		hint = in.SuggestJob(ctx, name)
	}
	return exit.Errorf(exit.NotHeld, "job %q is not on record%s%s", name, in.Store.LocationSuffix(), hint)
}
