package output

import (
	"strconv"
	"time"
)

// A Plan is a job as "holdfast cron --check" prints it.
type Plan struct {
	Name      string      `json:"name"`
	Line      int         `json:"line"`
	Schedule  string      `json:"schedule"`
	NextTicks []time.Time `json:"next_ticks"`
}

// WritePlans writes plans to standard output, as a table or as JSON in UTC.
func WritePlans(plans []Plan, asJSON bool) error {
	rows := [][]string{{"LINE", "NAME", "NEXT TICKS"}}
	for _, p := range plans {
		row := []string{strconv.Itoa(p.Line), quoteField(p.Name)}
		for i, tick := range p.NextTicks {
			rows, row = append(rows, append(row, tick.Format("Mon "+time.DateTime+" MST"))), []string{"", ""}
			p.NextTicks[i] = tick.UTC()
		}
	}
	if asJSON || len(plans) == 0 {
		return WriteRecords(plans...)
	}
	return Write(align(rows, 0))
}
