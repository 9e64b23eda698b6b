package output

import (
	"strconv"
	"strings"
	"time"
)

// A Plan is a job as "holdfast cron --check" prints it.
type Plan struct {
	Name      string      `json:"name"`
	Line      int         `json:"line"`
	Schedule  string      `json:"schedule"`
	NextTicks []time.Time `json:"next_ticks"`
	Flags     []string    `json:"flags"` // those in effect
}

// WritePlans writes plans to standard output, as a table or as JSON in UTC.
func WritePlans(plans []Plan, asJSON bool) error {
	rows := [][]string{{"LINE", "NAME", "NEXT TICKS", "FLAGS"}}
	for _, p := range plans {
		row := []string{strconv.Itoa(p.Line), quoteField(p.Name), "", strings.Join(p.Flags, " ")}
		if len(p.NextTicks) == 0 {
			row[2] = p.Schedule
			rows = append(rows, row)
		}
		for i, tick := range p.NextTicks {
			row[2] = tick.Format("Mon " + time.DateTime + " MST")
			rows, row = append(rows, row), make([]string, len(row))
			p.NextTicks[i] = tick.UTC()
		}
	}
	if asJSON || len(plans) == 0 {
		return WriteRecords(plans...)
	}
	return Write(align(rows, 0))
}
