package doctor

import (
	"fmt"
	"strings"
	"time"

	"github.com/holdfast-go/holdfast/driver"
)

// configSet returns the permanent and the immediate way to change a setting.
func configSet(name, value string) []driver.Setting {
	return []driver.Setting{
		{Where: "redis.conf", Line: name + " " + value},
		{Where: "redis-cli", Line: "CONFIG SET " + name + " " + value},
	}
}

// aclGrant returns the command that grants permissions to a user.
func aclGrant(user string, permissions []string) []driver.Setting {
	return []driver.Setting{{Where: "redis-cli", Line: "ACL SETUSER " + user + " " + strings.Join(permissions, " ")}}
}

// plural formats a count with its noun.
func plural(n int64, noun string) string {
	if n == 1 {
		return "1 " + noun
	}
	return fmt.Sprintf("%d %ss", n, noun)
}

// formatBytes formats a size in powers of 1024, as redis.conf does.
func formatBytes(bytes int64) string {
	if bytes < 1<<20 {
		return fmt.Sprintf("%d kB", bytes>>10)
	}
	n, unit := float64(bytes)/(1<<20), "MB"
	if bytes >= 1<<30 {
		n, unit = n/(1<<10), "GB"
	}
	return strings.TrimSuffix(fmt.Sprintf("%.1f", n), ".0") + " " + unit
}

// formatUptime formats d in a single unit.
func formatUptime(d time.Duration) string {
	switch {
	case d >= 48*time.Hour:
		return fmt.Sprintf("%d days", d/(24*time.Hour))
	case d >= 2*time.Hour:
		return fmt.Sprintf("%d hours", d/time.Hour)
	case d >= 2*time.Minute:
		return fmt.Sprintf("%d minutes", d/time.Minute)
	}
	return plural(int64(d/time.Second), "second")
}

// roundDuration rounds d for display.
func roundDuration(d time.Duration) time.Duration {
	for _, unit := range []time.Duration{time.Second, time.Millisecond} {
		if d >= 10*unit {
			return d.Round(unit)
		}
	}
	return d.Round(time.Millisecond / 100)
}
