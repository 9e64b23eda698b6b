package output

import (
	"context"
	"encoding/json"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"
	_ "time/tzdata"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/admin"
	"github.com/holdfast-go/holdfast/internal/record"
	"github.com/holdfast-go/holdfast/store/memstore"
)

// storedJob returns r as a client reads it from a store.
func storedJob(t *testing.T, r record.Record) admin.Record {
	t.Helper()
	check := func(_ any, err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	s := memstore.NewServer().Store()
	c, err := holdfast.New(s, nil)
	check(c, err)
	defer c.Close(context.Background())
	r.Kind, r.Token = record.Once, 7
	data, err := json.Marshal(r)
	check(data, err)
	check(s.(driver.ValueStore).Put(t.Context(), driver.Put{Name: "k", Version: 1, Data: data}))
	found, err := admin.Of(c).Record(t.Context(), "k")
	check(found, err)
	return found
}

func TestRunTableShowsGaps(t *testing.T) {
	const hourly = "CRON_TZ=UTC 0 * * * *"
	for _, tt := range []struct {
		name, schedule string
		ticks          string // the latest first, as the time from now; "-" is a run per period
		want           []string
	}{
		{"none", hourly, "0h -1h -1h -2h", nil},
		{"between runs", hourly, "0h -2h -6h", []string{"1999-12-31 23:00:00 UTC: 1 tick", "1999-12-31 19:00:00 UTC: 3 ticks"}},
		{"since the last run", hourly, "-3h", []string{"1999-12-31 22:00:00 UTC: 2 ticks"}},
		{"too long to count", hourly, "0h -2400h", []string{"1999-09-23 01:00:00 UTC: 100 ticks or more"}},
		{"beside a run per period", hourly, "0h - -2h", nil},
		{"after another schedule", hourly, "0h -330m", nil},
		{"after a schedule with fewer ticks", hourly, "0h -24h/daily -48h/daily", nil},
		{"before a tick in the future", hourly, "100h -1h", nil},
		{"around a forgotten tick", hourly, "-1h 100h -2h", nil},
		{"in an unknown schedule", "each hour", "0h -5h", nil},
		{"in a schedule with other ticks", "CRON_TZ=UTC * * * * *", "0h -5h", nil},
	} {
		synctest.Test(t, func(t *testing.T) {
			var runs []record.EarlierRun
			for text := range strings.FieldsSeq(tt.ticks) {
				run := record.EarlierRun{Outcome: record.Succeeded, Started: time.Now()}
				text, daily := strings.CutSuffix(text, "/daily")
				if d, err := time.ParseDuration(text); err == nil {
					run.Tick, run.Next = time.Now().Add(d), time.Now().Add(d+time.Hour)
				}
				if daily {
					run.Next = run.Tick.AddDate(0, 0, 1)
				}
				runs = append(runs, run)
			}
			tick := runs[0].Tick
			r := storedJob(t, record.Record{Schedule: tt.schedule, Tick: tick, Next: tick.Add(time.Hour), Earlier: runs[1:]})
			var got []string
			for _, row := range newJob(r).runRows(strings.Clone) {
				if row[2] == "missed" {
					got = append(got, row[0]+": "+row[5])
				}
			}
			if !slices.Equal(got, tt.want) {
				t.Errorf("%s: got the gaps %q, want %q", tt.name, got, tt.want)
			}
		})
	}
}

// The search for each of these ticks covers decades.
func TestGapOfRareTicksIsNotCountedToItsEnd(t *testing.T) {
	sunday := func(year int) time.Time { return time.Date(year, 2, 29, 0, 0, 0, 0, time.UTC) }
	r := storedJob(t, record.Record{
		Schedule: "CRON_TZ=UTC 0 0 29 2 */7", Tick: sunday(2004), Next: sunday(2032), Earlier: []record.EarlierRun{{Tick: sunday(4), Next: sunday(32)}},
	})
	if rows := newJob(r).runRows(strings.Clone); rows[len(rows)-2][5] != "1 tick or more" {
		t.Errorf("got %q, want a gap of 1 tick or more", rows)
	}
}

func TestTicksOfARepeatedHourDiffer(t *testing.T) {
	tick := time.Date(2025, 10, 26, 1, 0, 0, 0, time.UTC)
	r := storedJob(t, record.Record{
		Schedule: "CRON_TZ=Europe/Berlin @hourly", Tick: tick, Next: tick.Add(time.Hour), Earlier: []record.EarlierRun{{Tick: tick.Add(-time.Hour)}},
	})
	rows := newJob(r).runRows(strings.Clone)
	if last := rows[len(rows)-2:]; last[0][0] != "2025-10-26 02:00:00 CET" || last[1][0] != "2025-10-26 02:00:00 CEST" {
		t.Errorf("got %q, want 02:00 in CET and in CEST", rows)
	}
}

func TestJobsTextKeepsTheLayout(t *testing.T) {
	first, last := time.Date(0, 1, 1, 0, 0, 0, 0, time.UTC), time.Date(9999, 12, 31, 0, 0, 0, 0, time.UTC)
	sanitize := NewPrinter(nil).Sanitize
	for _, text := range []string{
		"a\nb\r\x1b[2J\u009b\u202e\tc", strings.Repeat("x", 450), strings.Repeat("界", 150), strings.Repeat("a b", 150), strings.Repeat(" ", 450),
	} {
		for _, times := range [][2]time.Time{{first, last}, {last, first}, {first, first}, {last, {}}} {
			r := storedJob(t, record.Record{
				Host: text, Text: text, Outcome: text, Schedule: text, Tick: times[0], Next: times[1], Success: times[0], Period: -1, Took: 1<<63 - 1,
				Earlier: []record.EarlierRun{{Host: text, Text: text, Outcome: text, Tick: times[1], Started: times[0], Ran: 1<<63 - 1, Retries: -5}},
			})
			e := Entry{Record: r}
			for _, width := range []int{0, 20, 80} {
				fields, runs, _ := strings.Cut(JobDetails(e, "memory:", sanitize, width), "\n\n")
				list := List([]Entry{e}, width)
				if strings.Count(runs, "\n") != 3 || strings.Count(list, "\n") != 2 {
					t.Errorf("%q adds rows:\n%s%s", text, runs, list)
				}
				for line := range strings.SplitSeq(fields+"\n"+runs+list, "\n") {
					if strings.ContainsFunc(line, Unprintable) || width > 0 && displayWidth(line) > width {
						t.Errorf("width %d: got the line %q", width, line)
					}
				}
				if cut := strings.Repeat("x", maxCell); strings.Contains(runs+list, cut) {
					t.Errorf("a long text widens the tables:\n%s%s", runs, list)
				}
			}
		}
	}
}

func TestFoldFields(t *testing.T) {
	const text = "outcome      failed (no such file)\nhost         世界世界世界世界\n"
	const want = "outcome      failed (no\n             such file)\nhost         世界世界世\n             界世界\n"
	if got := foldFields(text, 24); got != want {
		t.Errorf("got\n%swant\n%s", got, want)
	}
}
