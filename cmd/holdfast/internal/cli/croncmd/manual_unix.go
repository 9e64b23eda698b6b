//go:build unix

package croncmd

import (
	"context"
	"os"
	"os/signal"
	"slices"
	"syscall"

	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/argtext"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/cron"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/crontab"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/exit"
)

// runNow implements --run.
func (cmd *command) runNow() error {
	// As in holdfast run, a signal that is ignored, as under nohup, stays ignored here and in the job.
	forwarded := slices.DeleteFunc(slices.Clone(daemonSignals), signal.Ignored)
	if os.Getpid() == 1 {
		return runAsInit(catch(forwarded))
	}
	file, err := cmd.load(crontab.Read(cmd.path))
	if err != nil {
		return err
	}
	jobs := slices.Concat(file.Jobs, file.Reboot)
	i := slices.IndexFunc(jobs, func(job *crontab.Job) bool { return job.Name == cmd.config.Group+"/"+cmd.manual })
	if i < 0 {
		i = slices.IndexFunc(jobs, func(job *crontab.Job) bool { return job.Name == cmd.manual })
	}
	if i < 0 {
		return exit.Usagef("%s has no job %s; --check prints the names", cmd.path, argtext.Quote(cmd.manual))
	}
	signal.Notify(make(chan os.Signal, 1), syscall.SIGPIPE)
	sigs, children := catch(forwarded), newChildren(cmd)
	ctx, stop := context.WithCancel(context.Background())
	config := cmd.daemonConfig(children)
	if !jobs[i].Each {
		store := cmd.openStore(ctx, func(error) {}) // The child reports a failure.
		defer store.Close()
		config.Client, children.timeLeft = store.Client, store.timeLeft
	}
	defer stop()
	go func() {
		for s := range sigs {
			children.signal(s)
			stop() // That limits the wait for the store.
		}
	}()
	if jobs[i].Schedule == nil {
		return exit.Silent(children.attempt(cron.Start{Job: jobs[i], Tick: rebootTick(), Manual: true}, func(int64) {}).Code)
	}
	daemon := cron.New(config)
	if err := cmd.printEdits(daemon.Member.CheckManual(ctx, file.Jobs, jobs[i])); err != nil {
		return err
	}
	return exit.Silent(daemon.RunNow(ctx, jobs[i]).Code)
}
