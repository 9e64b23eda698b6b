package doctor

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/redis/go-redis/v9"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/dial"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/script"
)

// This file checks for conditions that delay or break requests.

// defaultRenewSeconds is the interval between renewals at the default TTL.
const defaultRenewSeconds = 10

func (s *snapshot) checkConnections() []driver.Finding {
	var findings []driver.Finding
	if used, limit := s.info.Int("connected_clients"), s.info.Int("maxclients"); limit > 0 && used > limit/10*9 {
		findings = append(findings, driver.Finding{
			Check: "connections", Severity: driver.Warning,
			Found:  fmt.Sprintf("%d of %d connections are in use", used, limit),
			Risk:   "At the limit, Redis rejects new connections, including those of holders that need to renew.",
			Remedy: "Close unneeded connections, or raise the limit:", Settings: configSet("maxclients", strconv.FormatInt(2*limit, 10)),
		})
	}
	if idle := s.config.Int("timeout"); idle > 0 && idle <= 2*defaultRenewSeconds {
		findings = append(findings, driver.Finding{
			Check: "timeout", Severity: driver.Warning,
			Found:  fmt.Sprintf("Redis closes connections that are idle for %d s", idle),
			Risk:   "Holders renew every 10 s. Many must reconnect each time, and a renewal can fail on a connection that is being closed.",
			Remedy: "Disable the idle timeout:", Settings: configSet("timeout", "0"),
		})
	}
	return findings
}

// checkScriptTime checks that scripts can call TIME, which they need to reject delayed
// acquires.
func (s *snapshot) checkScriptTime() []driver.Finding {
	if !s.timeDenied {
		return nil
	}
	f := driver.Finding{
		Check: "scripts", Severity: driver.Warning, Found: "scripts may not use TIME",
		Risk:     "After a connection failure, a lock may stay held for one TTL although no client uses it.",
		Remedy:   "Use short TTLs, or allow TIME in scripts if the server supports it:",
		Settings: aclGrant(s.user, []string{"+time"}),
	}
	if s.unknown["time"] {
		f.Remedy, f.Settings = enableRemedy, nil
	}
	return []driver.Finding{f}
}

// slowThreshold is how long a command may block the server without causing a warning.
const slowThreshold = dial.DefaultTimeout / 3

// checkSlowLog checks for commands that blocked the server. It does not report their
// arguments, which may be secret.
func (s *snapshot) checkSlowLog() []driver.Finding {
	var slowest, slowestScript redis.SlowLog
	for _, entry := range s.slowLog {
		if entry.Duration > slowest.Duration && len(entry.Args) > 0 {
			slowest = entry
		}
		if entry.Duration > slowestScript.Duration && s.isLockScript(entry) {
			slowestScript = entry
		}
	}
	f := driver.Finding{Check: "slow-log", Severity: driver.Fine}
	switch {
	case s.slowLogDenied:
		return nil
	case slowest.Duration > slowThreshold:
		f.Severity = driver.Warning
		f.Found = fmt.Sprintf("%s took %v on %s", strings.ToUpper(commandName(slowest.Args[0])), slowest.Duration.Round(time.Millisecond), slowest.Time.UTC().Format("2006-01-02 at 15:04 UTC"))
		f.Risk = fmt.Sprintf("While a slow command runs, no lock can be acquired, renewed or released. A request fails after %v.", dial.DefaultTimeout)
		f.Remedy = "Find the command and its client:"
		f.Settings = []driver.Setting{{Where: "redis-cli", Line: "SLOWLOG GET 128"}}
	case slowestScript.Duration > 0:
		f.Found = fmt.Sprintf("the slowest lock script took %v", slowestScript.Duration.Round(time.Millisecond))
	default:
		f.Found = "no lock script was slow"
	}
	return []driver.Finding{f}
}

// isLockScript reports whether entry is for one of the store's scripts. The slow log
// truncates long arguments.
func (s *snapshot) isLockScript(entry redis.SlowLog) bool {
	if len(entry.Args) < 2 {
		return false
	}
	prefix, _, _ := strings.Cut(entry.Args[1], "... (")
	return slices.ContainsFunc(s.scripts, func(sc script.Script) bool {
		return entry.Args[1] == sc.SHA() || len(prefix) > 40 && strings.HasPrefix(sc.Text(), prefix)
	})
}

// commandName returns command, or a placeholder if it does not look like a command name.
func commandName(command string) string {
	if strings.ContainsFunc(command, func(r rune) bool { return r <= ' ' || r > '~' }) || len(command) > 40 {
		return "a command"
	}
	return command
}
