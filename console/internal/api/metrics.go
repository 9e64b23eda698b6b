package api

import (
	"fmt"
	"strconv"

	"github.com/holdfast-go/holdfast/console/internal/snapshot"
	"github.com/holdfast-go/holdfast/internal/lockjson"
)

// MetricsType is the content type of the result of Metrics.
const MetricsType = "text/plain; version=0.0.4; charset=utf-8"

// Metrics returns the gauges of s in Prometheus's text format. It leaves out those whose values
// are stale. They are so few that a client library would only add to a service's binary.
func Metrics(s *snapshot.Snapshot) (text []byte) {
	header := func(name, help string) {
		text = fmt.Appendf(text, "# HELP holdfast_store_%[1]s %[2]s\n# TYPE holdfast_store_%[1]s gauge\n", name, help)
	}
	sample := func(series string, value float64) {
		text = fmt.Appendf(text, "holdfast_store_%s %s\n", series, strconv.FormatFloat(value, 'f', -1, 64))
	}
	gauge := func(name, help string, value float64) {
		header(name, help)
		sample(name, value)
	}

	var up, readAt float64
	if s.Err == nil && len(s.Failures) == 0 {
		up = 1
	}
	if !s.ReadAt.IsZero() {
		readAt = float64(s.ReadAt.UnixMilli()) / 1000
	}
	gauge("up", "1 if the last read of the store returned the locks of all its servers.", up)
	gauge("last_read_timestamp_seconds", "Time of the last successful read, or 0.", readAt)
	if s.Err != nil {
		return text
	}
	header("locks", "Held locks.")
	for _, kind := range []string{"mutex", "read", "write", "permit"} {
		sample(`locks{kind="`+kind+`"}`, float64(s.Totals.ByKind[kind]))
	}
	gauge("waiters", "Clients that wait for a held lock, as far as the store knows them.", float64(s.Totals.Waiters))
	gauge("oldest_hold_seconds", "Age of the oldest hold, apart from leaders and minimum holds.", *lockjson.Seconds(s.OldestHold()))
	if s.DeadlocksErr == nil {
		gauge("deadlocks", "Cycles of calls that wait for each other's locks.", float64(len(s.Deadlocks)))
	}
	return text
}
