package agent

import (
	"context"
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/cmdline"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/locker"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/output"
	"github.com/holdfast-go/holdfast/internal/cronstep"
	"github.com/holdfast-go/holdfast/internal/duration"
)

// withoutFlags rewords the command's advice for callers, who have options instead of flags.
var withoutFlags = strings.NewReplacer(
	"give --schedule", "give the call's schedule", "--schedule", "the call's schedule", "; use --store URL to select the store", "; give it to connect to select the store",
)

// deadlockWarning is the same for all calls in d, so that a client shows it once.
func deadlockWarning(d holdfast.Deadlock) string {
	text := output.DescribeDeadlock(d)
	for _, m := range d.Members {
		text = strings.ReplaceAll(text, strconv.Quote(m.Holds), quoteName(m.Holds))
	}
	return text + "; if the holder awaits the inner call, limit that call's wait, or acquire the locks or permits together"
}

// judge returns the warnings and the error of "holdfast run" for a call whose wait has ended with err.
func (c *call) judge(ctx context.Context, locks *holdfast.Client, err error) ([]string, error) {
	s := c.spec
	var list []string
	if text := cmdline.NameWarning(s.Name); text != "" {
		list = append(list, text)
	}
	if s.Schedule != "" && s.Tick == "" {
		list = append(list, cronstep.Oversized(s.Schedule)...)
		var doubts []string
		doubts, err = locker.JudgeTick(ctx, locks, s.Schedule, c.started, c.run, err)
		list = append(list, doubts...)
	}
	if session, ttl := c.lease.SessionTimeout(), s.TTL.duration(); session > 0 && ttl > 0 && (session-ttl).Abs() >= time.Millisecond {
		list = append(list, fmt.Sprintf("the ZooKeeper session timeout is %v, so a dead agent's lock lasts that long instead of the ttl of %v",
			duration.Format(session), duration.Format(ttl)))
	}
	for i, text := range list {
		list[i] = withoutFlags.Replace(strings.ReplaceAll(text, strconv.Quote(s.Name), quoteName(s.Name)))
	}
	return list, err
}
