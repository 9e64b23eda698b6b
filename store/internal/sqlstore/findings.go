package sqlstore

import (
	"fmt"
	"strings"
	"time"

	"github.com/holdfast-go/holdfast/driver"
)

// UncheckedFinding reports a check that could not run.
func UncheckedFinding(check, why string) driver.Finding {
	return driver.Finding{Check: check, Severity: driver.Unchecked, Found: why}
}

// ClockFinding judges the difference between the server's clock and this machine's.
func ClockFinding(skew time.Duration) driver.Finding {
	if skew.Abs() <= time.Second {
		return driver.Finding{Check: "clock", Severity: driver.Fine, Found: "the server's clock is within a second of this machine's"}
	}
	return driver.Finding{
		Check: "clock", Severity: driver.Warning,
		Found:  fmt.Sprintf("the server's clock differs from this machine's by %v", skew.Abs().Round(time.Second)),
		Risk:   "If the server's clock is wrong, correcting it or failing over can expire held locks early.",
		Remedy: "Synchronize the clocks with NTP.",
	}
}

// ConnectionsFinding judges how many connections are in use.
func ConnectionsFinding(c Connections) driver.Finding {
	f := driver.Finding{Check: "connections", Severity: driver.Fine, Found: fmt.Sprintf("%d of %d connections are in use", c.Used, c.Limit)}
	if c.Used*10 >= c.Limit*9 {
		f.Severity = driver.Warning
		f.Risk = "A client that cannot connect can neither acquire nor renew its locks."
		f.Remedy = "Raise " + c.Setting + ", or connect through a pooler."
	}
	return f
}

// WritersFinding names the other roles that can write the tables. Exposed are those among them
// that anybody can use.
func WritersFinding(others, exposed []string, remedy string) driver.Finding {
	f := driver.Finding{Check: "writers", Severity: driver.Fine, Found: "no other role is known to have the right to write the tables"}
	if len(others) > 0 {
		f.Found = "these roles can also write the tables: " + strings.Join(others, ", ")
	}
	if len(exposed) > 0 {
		f.Severity, f.Remedy = driver.Warning, remedy
		f.Risk = "Anybody who can act as " + strings.Join(exposed, " or ") + " can delete a lock, which gives it a second holder."
	}
	return f
}

// NoReplicaFinding describes a server whose commits wait for a replica that is gone.
func NoReplicaFinding() driver.Finding {
	return driver.Finding{
		Check: "replication", Severity: driver.Critical, Found: "commits wait for a replica, but none is connected",
		Risk: "Grants and renewals time out.", Remedy: "Start the replica, or repair its connection.",
	}
}
