package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/spf13/cobra"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/exit"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/output"
	"github.com/holdfast-go/holdfast/internal/storeurl"
)

func newDoctorCmd(out *output.Printer) *cobra.Command {
	in := &inspector{out: out}
	c := &cobra.Command{
		Use:                   "doctor [flags]",
		Short:                 "Check a store for problems that could lose locks",
		Long:                  doctorHelp,
		Example:               doctorExamples,
		DisableFlagsInUseLine: true,
		ValidArgsFunction:     cobra.NoFileCompletions,
		RunE: func(c *cobra.Command, args []string) error {
			return exit.Wrap(in.diagnose(c, args))
		},
	}
	in.register(c)
	in.registerJSON(c)
	c.Flags().Lookup("quiet").Usage = "omit the checks that passed"
	return c
}

func (in *inspector) diagnose(c *cobra.Command, args []string) error {
	if err := in.resolve(c); err != nil {
		return err
	}
	if len(args) > 0 {
		return exit.Usagef("doctor takes no arguments; select the store with --store")
	}
	findings, err := in.runChecks(c.Context())
	code := exit.Code(err)
	switch {
	case code == exit.Usage:
		return err
	case err != nil:
		findings = []holdfast.Finding{storeFailure(err)}
	default:
		code = exit.ForSeverity(findings[0].Severity) // The most severe finding is first.
	}
	if err := in.printFindings(findings); err != nil {
		return err
	}
	return exit.Silent(code)
}

func (in *inspector) printFindings(findings []holdfast.Finding) error {
	url := in.url()
	summary := fmt.Sprintf("%s [%s]\n", output.Summary(findings), in.out.Sanitize(cmp.Or(embeddedScope(url), storeurl.Display(url))))
	if in.quiet {
		findings = slices.DeleteFunc(findings, func(f holdfast.Finding) bool { return f.Severity == holdfast.Fine })
	}
	switch {
	case in.json:
		return output.Write(output.ReportJSON(findings, in.out.Sanitize))
	case len(findings) == 0:
		return nil
	}
	return output.Write(output.Report(findings, in.out.Sanitize, output.StdoutWidth()) + summary)
}

func (in *inspector) runChecks(ctx context.Context) (findings []holdfast.Finding, err error) {
	err = in.withStore(ctx, func() error {
		findings, err = in.store.client.Diagnose(ctx)
		return err
	})
	return findings, err
}

// storeFailure converts an error from Open or Diagnose into a finding. It removes
// the outermost wrapper, which names the store, because the report does that too.
func storeFailure(err error) holdfast.Finding {
	if cause := errors.Unwrap(err); cause != nil {
		err = cause
	}
	return holdfast.Finding{
		Check: "store", Severity: holdfast.Critical, Found: err.Error(), Risk: "No lock can be acquired.",
	}
}
