package record_test

import (
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/record"
	"github.com/holdfast-go/holdfast/schedule"
)

// inLocalZone returns the present tick of a machine that has the zone, for a schedule that names none.
func inLocalZone(zone, spec string) holdfast.Tick {
	tick := schedule.MustParse("CRON_TZ=" + zone + " " + spec).Tick(time.Now())
	tick.LocalZone = true
	return tick
}

func TestDailyJobRunsOnceOnMachinesInTwoZones(t *testing.T) {
	inBubble(t, func(e *env) {
		c := e.open()
		for range 3 {
			e.wantRun(c.OnceAt("k", inLocalZone("UTC", "@daily"), nil), true)
			time.Sleep(15 * time.Hour)
			_, err := c.OnceAt("k", inLocalZone("Asia/Tokyo", "@daily"), nil).Do(e.Context(), noop)
			e.wantErr(err, holdfast.ErrRefused)
			e.wantText(err, "CRON_TZ=UTC @daily", "CRON_TZ=Asia/Tokyo @daily", "CRON_TZ=ZONE")
			time.Sleep(9 * time.Hour)
		}
		time.Sleep(15 * time.Hour) // The first machine is gone.
		e.wantRun(c.OnceAt("k", inLocalZone("Asia/Tokyo", "@daily"), nil), true)
	})
}

func TestOtherZoneIsNoObstacleUnlessItAddsARunByAccident(t *testing.T) {
	for name, next := range map[string]func() holdfast.Tick{
		"named zone":   func() holdfast.Tick { return schedule.MustParse("CRON_TZ=Asia/Tokyo 0 */2 * * *").Tick(time.Now()) },
		"other fields": func() holdfast.Tick { return inLocalZone("Asia/Tokyo", "0 * * * *") },
		"same ticks": func() holdfast.Tick {
			time.Sleep(time.Hour)
			return inLocalZone("Africa/Johannesburg", "0 */2 * * *")
		},
	} {
		t.Run(name, func(t *testing.T) {
			inBubble(t, func(e *env) {
				c := e.open()
				e.wantRun(c.OnceAt("k", inLocalZone("UTC", "0 */2 * * *"), nil), true)
				time.Sleep(time.Hour)
				e.wantRun(c.OnceAt("k", next(), nil), true)
			})
		})
	}
}

func TestScheduleSaysWhetherItHasTheMachinesZone(t *testing.T) {
	inUTC, _ := schedule.ParseIn("@daily", time.UTC)
	for s, want := range map[*schedule.Schedule]bool{schedule.MustParse("@daily"): true, everyDay: false, inUTC: false} {
		if got := s.Tick(time.Now()).LocalZone; got != want {
			t.Errorf("LocalZone of %v is %v", s, got)
		}
	}
}

func TestSecondProgramWithOneNameIsRefused(t *testing.T) {
	forTicksAndPeriods(t, func(e *env, job jobFunc) {
		c := e.open()
		e.wantRun(job(c, holdfast.OnceOptions{Program: "bill"}), true)
		_, err := job(c, holdfast.OnceOptions{Program: "mail"}).Do(e.Context(), noop)
		e.wantErr(err, holdfast.ErrRefused)
		e.wantText(err, `"bill", not "mail"`, "its own name")
		for _, same := range []string{"bill", "true", ""} {
			e.wantRun(job(c, holdfast.OnceOptions{Program: same}), false)
		}
		time.Sleep(time.Hour)
		e.wantRun(job(c, holdfast.OnceOptions{Program: "mail"}), true)
	})
}

func TestVersionOrGeneratedNumberMakesNoOtherProgram(t *testing.T) {
	for _, c := range []struct {
		a, b   string
		differ bool
	}{{"python3.11", "python3", false}, {"build1234567.sh", "build7654321.sh", false}, {"job1", "job2", true}, {"php8", "python3", true}} {
		if got := record.ProgramsDiffer(c.a, c.b); got != c.differ {
			t.Errorf("ProgramsDiffer(%q, %q) = %v", c.a, c.b, got)
		}
	}
}

func TestSecondProgramIsRefusedWithoutWaitingForTheFirst(t *testing.T) {
	forTicksAndPeriods(t, func(e *env, job jobFunc) {
		run, err := job(e.open(), holdfast.OnceOptions{Program: "bill", Setup: time.Minute}).Start(e.Context())
		e.must(err)
		defer run.Unlock()
		_, err = job(e.open(), holdfast.OnceOptions{Program: "mail", Wait: time.Hour}).Start(e.Context())
		e.wantErr(err, holdfast.ErrRefused)
	})
}

func TestSecondScheduleWithOneNameIsRefused(t *testing.T) {
	inBubble(t, func(e *env) {
		c := e.open()
		e.wantRun(c.OnceAt("k", everyHour.Tick(time.Now()), nil), true)
		_, err := c.OnceAt("k", everyDay.Tick(time.Now()), nil).Do(e.Context(), noop)
		e.wantErr(err, holdfast.ErrRefused)
		e.wantText(err, "@hourly", "@daily")
		e.wantRun(c.OnceAt("k", schedule.MustParse("CRON_TZ=Asia/Tokyo 0 * * * *").Tick(time.Now()), nil), false)
	})
}

func TestRenamedProgramIsToldTheAgeOfTheRunAndAReset(t *testing.T) {
	inBubble(t, func(e *env) {
		const day = 24 * time.Hour
		c := e.open()
		e.wantRun(c.Once("k", 30*day, &holdfast.OnceOptions{Program: "old.sh"}), true)
		time.Sleep(12 * day)
		renamed := c.Once("k", 30*day, &holdfast.OnceOptions{Program: "new.sh"})
		e.wantText(errorOf(renamed.Do(e.Context(), noop)), "ran this name 12d ago", "unlock --reset")
		e.must(renamed.Reset(e.Context()))
		e.wantRun(renamed, true)
	})
}
