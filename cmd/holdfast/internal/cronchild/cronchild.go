// Package cronchild is the link between "holdfast cron" and the "holdfast run" that it starts for
// each attempt.
//
// The child gets its tick from a hidden flag, because a late attempt would otherwise take the next
// one. It writes its events to a pipe, because standard error belongs to the job.
package cronchild

import (
	"errors"
	"io"
	"os"
	"slices"
	"strings"
	"syscall"
	"time"
)

// TickFlag is the name of the hidden flag. Its value is a Unix time in seconds.
const TickFlag = "cron-tick"

// These hidden flags put the job's output through pipes. Without them, the job inherits the
// daemon's descriptors.
const (
	LabelFlag      = "cron-label"       // puts the job's name and tick on each line
	KeepOutputFlag = "cron-keep-output" // adds the masked end to the event "finished", unless the run succeeded
)

// These are the values of LabelFlag.
const (
	LabelText = "text"
	LabelJSON = "json"
)

// TTLFlag is the name of a hidden flag that replaces the default of --ttl, but not that of
// --kill-grace. A store may grant less without a warning.
const TTLFlag = "cron-ttl"

// LocalZoneFlag is the name of a hidden flag that says that the crontab names no zone for the schedule.
const LocalZoneFlag = "cron-local-zone"

// SettleFlag is the name of a hidden flag that makes the success of a manual run count for its tick.
// Its value is the job's schedule.
const SettleFlag = "cron-settle"

// StartByFlag is the name of a hidden flag for a requested run. Its value is the Unix time in seconds
// after which the job must not start, because the requester may have been told of a failure.
const StartByFlag = "cron-start-by"

// CheckStartBy returns an error if the value of StartByFlag, which may be 0, has passed.
func CheckStartBy(unix int64) error {
	if unix != 0 && time.Now().Unix() >= unix {
		return errors.New("the replica was too slow to start the job; ask again")
	}
	return nil
}

// SecretsVariable has a line for each text that the child must mask in the output that it keeps.
// The job does not get it.
const SecretsVariable = "HOLDFAST_CRON_SECRETS"

// eventsFD is the first of exec.Cmd.ExtraFiles.
const eventsFD = 3

// envPrefix hides a crontab's variables from the child. HOME or PGHOST would select other locks.
const envPrefix = "HOLDFAST_CRONTAB_"

// WrapEnv returns a crontab's variables in the form for the child.
func WrapEnv(env []string) (wrapped []string) {
	for _, variable := range env {
		wrapped = append(wrapped, envPrefix+variable)
	}
	return wrapped
}

// UnwrapEnv turns the child's environment into that of the job.
func UnwrapEnv(env []string) []string {
	replaced := map[string]bool{SecretsVariable + "=": true}
	name := func(variable string) string { return variable[:strings.IndexByte(variable, '=')+1] }
	var own []string
	for _, wrapped := range env {
		if variable, ok := strings.CutPrefix(wrapped, envPrefix); ok {
			own, replaced[name(variable)], replaced[name(wrapped)] = append(own, variable), true, true
		}
	}
	return append(slices.DeleteFunc(env, func(variable string) bool { return replaced[name(variable)] }), own...)
}

// Events returns the child's end of the pipe. Once the daemon is gone, it writes to standard error.
func Events() io.Writer {
	syscall.CloseOnExec(eventsFD)
	return events{os.NewFile(eventsFD, "events")}
}

type events struct{ pipe *os.File }

func (e events) Write(b []byte) (int, error) {
	if n, err := e.pipe.Write(b); err == nil {
		return n, nil
	}
	return os.Stderr.Write(b)
}
