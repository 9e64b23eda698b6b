package runcmd

import (
	"github.com/spf13/pflag"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/exit"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/ping"
)

// jobPing is the state of --ping.
type jobPing struct {
	text string
	url  *ping.URL // nil without the flag
	run  *ping.Run // nil until the command has started
}

func (p *jobPing) parse(f *pflag.FlagSet) (err error) {
	if !f.Changed("ping") {
		return nil
	}
	if p.url, err = ping.Parse(p.text); err != nil {
		return &exit.Error{Code: exit.Usage, Err: err}
	}
	return nil
}

// pingStart does not wait for the monitor.
func (r *runner) pingStart() {
	if r.ping.url != nil {
		r.ping.run = r.ping.url.Start(func(text string) { r.Out.Warnf("%s", text) })
	}
}

// pingEnd reports a run that exits with err. It waits for the monitor, so call it after the release.
func (r *runner) pingEnd(err error) {
	if r.ping.run == nil {
		return
	}
	code := exit.Code(err)
	r.ping.run.End(ping.Result{
		Succeeded: code == 0 && r.outcome != holdfast.RunInterrupted,
		Code:      code,
		Retried:   r.hasAttemptLeft(),
	})
}
