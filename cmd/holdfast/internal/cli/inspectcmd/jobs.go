package inspectcmd

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/cmdline"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/exit"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/help"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/output"
	"github.com/holdfast-go/holdfast/internal/admin"
	"github.com/holdfast-go/holdfast/internal/jobbatch"
	"github.com/holdfast-go/holdfast/internal/output/lockjson"
	"github.com/holdfast-go/holdfast/internal/output/timeline"
)

// jobsCommand implements "holdfast jobs".
type jobsCommand struct {
	inspector
	state                 string
	replicas              bool
	pause, resume, forget bool
	runNow, yes           bool
}

// NewJobs returns the subcommand jobs.
func NewJobs(out *output.Printer) *cobra.Command {
	in := &jobsCommand{Out: out}
	c := &cobra.Command{
		Use:     "jobs [flags] [NAME | PATTERN]",
		Short:   "List, run, pause or forget scheduled jobs",
		Long:    jobsHelp,
		Example: jobsExamples,
		Annotations: map[string]string{
			cmdline.Operands: cmdline.Pattern,
			help.Notes:       jobsNotes,
			help.SeeAlso:     "stores schedule json",
		},
		ValidArgsFunction: in.Complete,
		RunE:              cmdline.Run(in.run),
	}
	in.RegisterWithJSON(c)
	f := c.Flags()
	f.Var(cmdline.String(&in.state, "STATE"), "state", "select only the jobs in this state, or in any of a list with commas")
	f.BoolVar(&in.replicas, "replicas", false, "list the replicas of holdfast cron in place of their jobs")
	f.BoolVar(&in.runNow, "run", false, "ask the replicas to run the job now, and wait for it")
	f.BoolVar(&in.pause, "pause", false, "make holdfast cron skip the ticks of the jobs")
	f.BoolVar(&in.resume, "resume", false, "end the pause of the jobs")
	f.BoolVar(&in.forget, "forget", false, "forget the jobs, as unlock --reset does")
	f.BoolVarP(&in.yes, "yes", "y", false, "do not ask for confirmation")
	return c
}

func (in *jobsCommand) run(c *cobra.Command, args []string) error {
	ctx := c.Context()
	action, actionErr := in.action()
	switch err := cmp.Or(in.Resolve(c), checkPattern(args), in.checkState(c), actionErr); {
	case err != nil:
		return err
	case in.runNow && in.state != "":
		return exit.Usagef("--run and --state cannot be used together")
	case in.runNow && (len(args) == 0 || args[0] == ""):
		return exit.Usagef("no job is named; give a NAME that holdfast jobs lists")
	case in.runNow:
		return in.WithStore(ctx, func() error { return in.runJob(ctx, args[0]) })
	case in.replicas:
		return in.WithStore(ctx, func() error { return in.printReplicas(ctx, args) })
	case action == "":
		return in.WithStore(ctx, func() error { return in.printJobs(ctx, args) })
	case len(args) == 0 && in.state == "", len(args) == 1 && args[0] == "":
		return exit.Usagef("no job is named; give a NAME that holdfast jobs lists, a PATTERN or --state")
	}
	return in.WithStore(ctx, func() error { return in.change(ctx, action, args) })
}

// action returns "" if the flags ask for a list or a run.
func (in *jobsCommand) action() (jobbatch.Action, error) {
	flags := map[string]bool{"pause": in.pause, "resume": in.resume, "forget": in.forget, "replicas": in.replicas, "run": in.runNow}
	maps.DeleteFunc(flags, func(_ string, set bool) bool { return !set })
	given := slices.Sorted(maps.Keys(flags))
	switch {
	case len(given) > 1:
		return "", exit.Usagef("--%s and --%s cannot be used together", given[0], given[1])
	case len(given) == 0 || in.replicas || in.runNow:
		return "", nil
	}
	return jobbatch.Action(given[0]), nil
}

// checkState refuses an empty --state too, which with --yes would select all jobs.
func (in *jobsCommand) checkState(c *cobra.Command) error {
	if !c.Flags().Changed("state") {
		return nil
	}
	for state := range strings.SplitSeq(in.state, ",") {
		if !slices.Contains(timeline.States, state) {
			return exit.Usagef("unknown --state %.40q; use one of %s", state, strings.Join(timeline.States, ", "))
		}
	}
	return nil
}

// printJobs keeps all but the jobs off standard output, where scripts expect nothing else.
func (in *jobsCommand) printJobs(ctx context.Context, args []string) error {
	one := isLiteral(args)
	s, err := in.selectJobs(ctx, args)
	switch {
	case err != nil:
		return err
	case in.JSON:
		return output.WriteRecords(output.JobsJSON(s.jobs, s.groups, one)...)
	case len(s.jobs) == 0:
		in.Out.Warnf("no job was found%s", in.Store.LocationSuffix())
		return nil
	case one:
		err = in.showText(nil, s.jobs[0], nil, nil)
	default:
		err = output.Write(output.JobList(s.jobs, output.StdoutWidth()))
		in.explainJobs(filter(s.jobs, timeline.IsWaiting), output.DescribeWait, "%d more are waiting; holdfast jobs NAME has the obstacle of each")
		orphans := filter(s.jobs, func(r admin.Record) bool { return r.Overdue && r.Orphaned })
		in.explainJobs(orphans, output.DescribeOrphan, "no live replica has %d more of the overdue jobs")
	}
	if width := output.StdoutWidth(); width > 0 && len(s.groups) > 0 && !in.Quiet {
		in.Out.PrintTable("\n" + output.ReplicaList(s.groups, width))
	}
	in.explainGroups(s.groups)
	return err
}

// printReplicas prints the groups whose own name matches the argument, or that of one of their jobs.
func (in *jobsCommand) printReplicas(ctx context.Context, args []string) error {
	matches := nameMatcher(args)
	s, err := in.readJobs(ctx, nameMatcher(nil))
	s.jobs = slices.DeleteFunc(s.jobs, func(r admin.Record) bool { return !matches(r.Name) && !matches(timeline.GroupName(r)) })
	groups := s.inState(in.state).groups
	switch {
	case err != nil:
		return err
	case in.JSON:
		return output.WriteRecords(lockjson.NewCronGroups(groups)...)
	case len(groups) == 0:
		in.Out.Warnf("no replica was found%s", in.Store.LocationSuffix())
		return nil
	}
	defer in.explainGroups(groups)
	return output.Write(output.ReplicaList(groups, output.StdoutWidth()))
}

// maxNotes limits the sentences of one sort below a list.
const maxNotes = 10

// explainJobs describes the first jobs, and gives the number of the others to restFormat.
func (in *inspector) explainJobs(jobs []admin.Record, describe func(admin.Record) string, restFormat string) {
	for _, r := range jobs[:min(len(jobs), maxNotes)] {
		in.Out.Warnf("%s", describe(r))
	}
	if more := len(jobs) - maxNotes; more > 0 {
		in.Out.Warnf(restFormat, more)
	}
}

func (in *inspector) explainGroups(groups []timeline.Group) {
	for _, g := range groups {
		if problem := output.GroupProblem(g); problem != "" {
			in.Out.Warnf("%s", problem)
		}
	}
}
