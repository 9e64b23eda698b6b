package setupcmd

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/spf13/cobra"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/cmdline"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/connect"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/exit"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/help"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/output"
)

// doctor implements "holdfast doctor".
type doctor struct{ connect.Command }

// NewDoctor returns the subcommand doctor.
func NewDoctor(out *output.Printer) *cobra.Command {
	d := &doctor{connect.Command{Out: out}}
	c := &cobra.Command{
		Use:     "doctor [flags]",
		Short:   "Check a store for problems that could lose locks",
		Long:    doctorHelp,
		Example: doctorExamples,
		Annotations: map[string]string{
			help.Notes:   doctorNotes,
			help.SeeAlso: "stores",
		},
		ValidArgsFunction: cobra.NoFileCompletions,
		RunE:              cmdline.Run(d.diagnose),
	}
	d.RegisterWithJSON(c)
	c.Flags().Lookup("quiet").Usage = "omit the checks that passed"
	return c
}

func (d *doctor) diagnose(c *cobra.Command, args []string) error {
	if err := d.Resolve(c); err != nil {
		return err
	}
	if len(args) > 0 {
		return exit.Usagef("doctor takes no arguments; select the store with --store")
	}
	findings, err := d.runChecks(c.Context())
	code := exit.Code(err)
	switch {
	case code == exit.Usage:
		return err
	case err != nil:
		findings = []holdfast.Finding{storeFailure(err)}
	default:
		code = exit.ForSeverity(findings[0].Severity) // The most severe finding is first.
	}
	if err := d.printFindings(findings); err != nil {
		return err
	}
	return exit.Silent(code)
}

func (d *doctor) printFindings(findings []holdfast.Finding) error {
	location := d.Flags.Address()
	if d.Store != nil {
		location = d.Store.Location()
	}
	summary := fmt.Sprintf("%s [%s]\n", output.Summary(findings), d.Out.Sanitize(location))
	if d.Quiet {
		findings = slices.DeleteFunc(findings, func(f holdfast.Finding) bool { return f.Severity == holdfast.Fine })
	}
	switch {
	case d.JSON:
		return output.WriteRecords(findings...)
	case len(findings) == 0:
		return nil
	}
	return output.Write(output.Report(findings, d.Out.Sanitize, output.StdoutWidth()) + summary)
}

func (d *doctor) runChecks(ctx context.Context) (findings []holdfast.Finding, err error) {
	err = d.WithStore(ctx, func() error {
		findings, err = d.Store.Client.Diagnose(ctx)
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
