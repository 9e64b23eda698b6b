package api

import (
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/holdfast-go/holdfast/console/internal/snapshot"
	"github.com/holdfast-go/holdfast/internal/output/lockjson"
)

// MetricsType is the content type of the result of Metrics.
const MetricsType = "text/plain; version=0.0.4; charset=utf-8"

// The limits for the jobs, and for the locks that block callers, which have series of their own.
const (
	maxJobs     = 1000
	maxBlocking = 100
)

// Metrics returns the gauges of s in Prometheus's text format. It leaves out those whose values
// are stale. They are so few that a client library would only add to a service's binary.
func Metrics(s *snapshot.Snapshot) []byte {
	var m metrics
	m.gauge("up", "1 if the last read of the store returned the locks of all its servers.", oneIf(s.Err == nil && len(s.Failures) == 0))
	m.gauge("last_read_timestamp_seconds", "Time of the last successful read, or 0.", timestamp(s.ReadAt))
	if s.Err != nil {
		return m.text
	}
	m.header("locks", "Held locks.")
	for _, kind := range []string{"mutex", "read", "write", "permit"} {
		m.sample("locks"+label("kind", kind), float64(s.Totals.ByKind[kind]))
	}
	waiters := float64(s.Totals.Waiters)
	if s.Waiters().Unknown() {
		waiters = math.NaN()
	}
	m.gauge("waiters", "Known waiters for held locks. NaN if it is unknown whether there are any.", waiters)
	m.gauge("waiters_unknown", "1 if the waiters of some locks are unknown.", oneIf(s.Waiters().Partial))
	if s.RecordsErr == nil { // Only its record tells a leader from other holders.
		m.holds(s)
	}
	if s.DeadlocksErr == nil {
		m.gauge("deadlocks", "Cycles of calls that wait for each other's locks.", float64(len(s.Deadlocks)))
	}
	m.groups(s)
	m.gauge("jobs_up", "1 if the last read of the store returned its jobs.", oneIf(s.RecordsErr == nil))
	if s.RecordsErr == nil {
		m.jobs(s)
		m.cronGroups(s)
	}
	return m.text
}

type metrics struct{ text []byte }

func (m *metrics) holds(s *snapshot.Snapshot) {
	m.gauge("oldest_hold_seconds", "Age of the oldest hold, apart from leaders and minimum holds.", age(s.Totals.Oldest))
	m.gauge("oldest_blocking_hold_seconds", "Age of the oldest hold whose lock has waiters or may have, apart from leaders and minimum holds.", age(s.Totals.OldestBlocking))

	blocking := slices.DeleteFunc(slices.Clone(s.Locks), func(l *snapshot.Lock) bool { return l.BlockingSince.IsZero() })
	slices.SortStableFunc(blocking, func(a, b *snapshot.Lock) int { return a.BlockingSince.Compare(b.BlockingSince) })
	m.header("lock_blocking_seconds", "The time from the first to the last wait behind one hold. Only locks for which that is a problem have a series.")
	for _, l := range blocking[:min(len(blocking), maxBlocking)] {
		m.sample("lock_blocking_seconds"+label("name", l.Name), *lockjson.Seconds(l.BlockingUntil.Sub(l.BlockingSince)))
	}
}

// jobs relies on the order of s.Jobs to leave out healthy jobs first.
func (m *metrics) jobs(s *snapshot.Snapshot) {
	shown := s.Jobs[:min(len(s.Jobs), maxJobs)]
	unhealthy := max(s.Totals.Attention-len(shown), 0)
	m.header("jobs_omitted", fmt.Sprintf("Jobs that have no series, because there are more than %d.", maxJobs))
	m.sample("jobs_omitted"+label("healthy", "true"), float64(len(s.Jobs)-len(shown)-unhealthy))
	m.sample("jobs_omitted"+label("healthy", "false"), float64(unhealthy))

	m.perName("job_last_success_timestamp_seconds", "End of the latest successful run, or 0 if none is on record.", shown,
		func(j *snapshot.Job) (string, float64) { return j.Name, timestamp(j.LastSuccess) })
	m.perName("job_overdue", "1 if no run has started for a tick that is due.", shown,
		func(j *snapshot.Job) (string, float64) { return j.Name, oneIf(j.Overdue) })
	m.perName("job_failed", "1 if the latest run that has ended failed or was interrupted, or the job failed to start since.", shown,
		func(j *snapshot.Job) (string, float64) { return j.Name, oneIf(j.Failed) })
	m.perName("job_paused", "1 if the job is paused.", shown,
		func(j *snapshot.Job) (string, float64) { return j.Name, oneIf(j.InState("paused")) })
	m.perName("job_waiting", "1 if a replica is still trying to start a tick, or to repeat it.", shown,
		func(j *snapshot.Job) (string, float64) { return j.Name, oneIf(j.InState("waiting")) })
	m.perName("job_removed", "1 if the job has been removed from its crontab.", shown,
		func(j *snapshot.Job) (string, float64) { return j.Name, oneIf(j.Removed) })
}

func (m *metrics) gauge(name, help string, value float64) {
	m.header(name, help)
	m.sample(name, value)
}

// perName writes a gauge with a series for each item. Prometheus has its own label "job".
func (m *metrics) perName[T any](name, help string, items []T, sample func(T) (string, float64)) {
	m.header(name, help)
	for _, item := range items {
		itemName, value := sample(item)
		m.sample(name+label("name", itemName), value)
	}
}

func (m *metrics) header(name, help string) {
	m.text = fmt.Appendf(m.text, "# HELP holdfast_store_%[1]s %[2]s\n# TYPE holdfast_store_%[1]s gauge\n", name, help)
}

func (m *metrics) sample(series string, value float64) {
	m.text = fmt.Appendf(m.text, "holdfast_store_%s %s\n", series, strconv.FormatFloat(value, 'f', -1, 64))
}

var labelEscaper = strings.NewReplacer(`\`, `\\`, `"`, `\"`, "\n", `\n`)

// label returns a set of one label.
func label(name, value string) string { return "{" + pair(name, value) + "}" }

// pair formats a label. Invalid UTF-8 would make Prometheus reject the whole scrape.
func pair(name, value string) string {
	return name + `="` + labelEscaper.Replace(strings.ToValidUTF8(value, "\uFFFD")) + `"`
}

func age(l *snapshot.Lock) float64 {
	if l == nil {
		return 0
	}
	return *lockjson.Seconds(max(l.ReadAt.Sub(l.Since), 0))
}

func oneIf(b bool) float64 {
	if b {
		return 1
	}
	return 0
}

func timestamp(t time.Time) float64 {
	if t.IsZero() {
		return 0
	}
	return float64(t.UnixMilli()) / 1000
}
