package locker

import (
	"cmp"
	"strconv"
	"strings"
	"time"
	"unicode"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/argtext"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/cmdline"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/cronchild"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/exit"
	"github.com/holdfast-go/holdfast/internal/duration"
	"github.com/holdfast-go/holdfast/internal/storeurl"
	"github.com/holdfast-go/holdfast/schedule"
)

const (
	defaultTTL    = 30 * time.Second
	maxLabelBytes = 256
)

// Flags select the kind of lock and how it is held. A zero value stands for a flag that was
// not given.
type Flags struct {
	Shared, Write  bool
	Limit, Permits int // of a semaphore
	Also           []string
	Elect          bool   // set by "holdfast elect"
	Value          string // what a leader publishes

	Schedule       *schedule.Schedule
	Tick           holdfast.Tick // of Schedule, for the start of this process
	CronTick       int64         // see cronchild.TickFlag
	CronTTL        time.Duration // see cronchild.TTLFlag
	CronLocalZone  bool          // see cronchild.LocalZoneFlag
	CronSettle     string        // see cronchild.SettleFlag
	Every          time.Duration
	Attempts       int
	FinishesOnStop bool
	SkipExit       cmdline.ExitCode
	spec           string    // the text of Schedule
	start          time.Time // from which Tick follows

	TTL, MaxHold, AtLeast, KillGrace time.Duration
	Fair, BreakDeadlock              bool
	Label                            string

	DefaultTTL time.Duration // replaces 30 s as the default of TTL
}

// Register defines all flags of a lock.
func (f *Flags) Register(s *pflag.FlagSet) {
	s.StringArrayVar(&f.Also, "also", nil, "hold the lock `NAME` too; repeat the flag for more names")
	s.BoolVarP(&f.Shared, "shared", "s", false, "hold the lock for reading, together with other shared runs")
	s.BoolVar(&f.Write, "write", false, "hold the lock for writing, which also excludes other libraries' read-write locks")
	s.Var(cmdline.Count(&f.Limit, holdfast.MaxLimit, "N"), "limit", "let up to N runs hold the lock at once, as a semaphore with N permits")
	s.Var(cmdline.Count(&f.Permits, holdfast.MaxPermits, "K"), "permits", "count this run as K of the --limit (default 1)")
	s.Var(cmdline.String(&f.spec, "SPEC"), "schedule", "run once per tick of this cron expression, and otherwise skip")
	s.BoolVar(&f.CronLocalZone, cronchild.LocalZoneFlag, false, "")
	s.Lookup(cronchild.LocalZoneFlag).Hidden = true
	s.Var(cmdline.Period(&f.Every), "every", "skip if the last run started less than this long ago")
	s.Var(cmdline.Count(&f.Attempts, holdfast.MaxAttempts, "N"), "attempts", "allow N runs per tick or period, until one succeeds (default 1)")
	s.BoolVar(&f.FinishesOnStop, "finishes-on-stop", false, "count exit code 0 as a success even after SIGTERM or SIGINT")
	s.Var(&f.SkipExit, "skip-exit", "exit code of a skipped run (default 0)")
	s.BoolVar(&f.Fair, "fair", false, "acquire the lock strictly in order of arrival")
	s.BoolVar(&f.BreakDeadlock, "break-deadlock", false, "in a nested run, exit with 71 if waiting for the lock is a deadlock")
	s.Var(cmdline.Duration(&f.TTL), "ttl", "time until the lock expires if renewals stop (default the URL's ttl, or 30s)")
	s.Var(cmdline.Duration(&f.MaxHold), "max-hold", "terminate the command after this long")
	s.Var(cmdline.Duration(&f.AtLeast), "at-least", "keep the lock at least this long, even if the command exits sooner")
	s.Var(cmdline.String(&f.Label, "TEXT"), "label", "description shown to other clients (default the command's name)")
	s.Var(cmdline.Duration(&f.KillGrace), "kill-grace", "time for processes to exit before they are killed (default TTL/10)")
	s.VarPF(exclusiveValue{&f.Shared}, "exclusive", "x", "cancel an earlier --shared, as in flock").NoOptDefVal = "true"
}

// RegisterSome is like Register, but defines only the named flags.
func (f *Flags) RegisterSome(s *pflag.FlagSet, names ...string) {
	var all pflag.FlagSet
	f.Register(&all)
	for _, name := range names {
		s.AddFlag(all.Lookup(name))
	}
}

// exclusiveValue is the value of -x. In flock(1), the last of -s and -x applies.
type exclusiveValue struct{ shared *bool }

func (exclusiveValue) Type() string { return "bool" }

func (exclusiveValue) String() string { return "false" }

func (e exclusiveValue) Set(s string) error {
	exclusive, err := strconv.ParseBool(s)
	if exclusive {
		*e.shared = false
	}
	return err
}

// Resolve applies the environment and validates the combination of flags.
func (l *Locker) Resolve(c *cobra.Command) error {
	f := &l.Flags
	f.TTL = cmp.Or(f.TTL, f.CronTTL)
	l.StoreFlags.ForMachines = f.Elect || c.Flags().Changed("schedule")
	err := l.Waiter.Resolve(c)
	f.DefaultTTL = storeurl.TTL(l.StoreFlags.URL())
	l.StoreFlags.SessionTimeout = cmp.Or(f.TTL, f.DefaultTTL)
	// A session may be too short for a fixed grace, so it keeps its default, a tenth of the session.
	if f.CronTTL > 0 && storeurl.Lookup(l.StoreFlags.URL()).SessionParam == "" {
		f.KillGrace = cmp.Or(f.KillGrace, defaultTTL/10)
	}
	return cmp.Or(err, f.checkLabel(), f.CheckGrace(), f.resolveSchedule(c), f.checkOnce(c, l.StoreFlags.URL()),
		f.checkAlso(), f.resolveKind(c.Flags().Changed("exclusive")), f.checkFair(l.StoreFlags.URL()))
}

// checkFair reports what the library would report only once the quorum has replied.
func (f *Flags) checkFair(url string) error {
	if f.Fair && f.kindFlag() == "" && storeurl.Lookup(url).Quorum {
		return exit.Usagef("--fair does not work on a redlock:// store, which keeps no queue; remove it or use another store")
	}
	return nil
}

func (f *Flags) checkLabel() error {
	if len(f.Label) > maxLabelBytes {
		return exit.Usagef("--label is too long (%d bytes); use at most %d", len(f.Label), maxLabelBytes)
	}
	if i := strings.IndexFunc(f.Label, unicode.IsControl); i >= 0 {
		return exit.Usagef("invalid --label %s: control character at byte %d", argtext.QuoteValue(f.Label), i)
	}
	return nil
}

// CheckGrace limits the grace period to 45% of the TTL. Together with the allowance
// for clock drift, it must not exceed half of the TTL.
func (f *Flags) CheckGrace() error {
	if limit := f.EffectiveTTL() / 20 * 9; f.KillGrace > limit {
		return exit.Usagef("--kill-grace %v is too long for a TTL of %v; use at most %v",
			duration.Format(f.KillGrace), duration.Format(f.EffectiveTTL()), duration.Format(limit))
	}
	return nil
}

// EffectiveTTL returns how long the store keeps the lock after the last renewal.
func (f *Flags) EffectiveTTL() time.Duration {
	return max(cmp.Or(f.TTL, f.DefaultTTL, defaultTTL), f.AtLeast)
}

// RaiseDefaultTTL applies the parameter ttl of a URL, unless it is less than 30 s.
func (f *Flags) RaiseDefaultTTL(url string) { f.DefaultTTL = max(defaultTTL, storeurl.TTL(url)) }
