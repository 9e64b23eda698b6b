//go:build unix

package croncmd

import (
	"slices"
	"testing"

	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/cron"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/crontab"
)

func TestChildOfARequestedRunGetsItsDeadline(t *testing.T) {
	job := crontab.Parse("# holdfast: --overlap\n@yearly true\n", crontab.Config{Group: "g"}).Jobs[0]
	if args := new(command).childArgs(cron.Start{Job: job, Manual: true, StartBy: 7}); !slices.Contains(args, "--cron-start-by=7") {
		t.Errorf("the arguments are %q", args)
	}
}
