package cli

import (
	"cmp"
	"os"
	"strings"
	"time"
	"unicode"

	"github.com/spf13/cobra"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/exit"
	"github.com/holdfast-go/holdfast/internal/storeurl"
)

const (
	defaultTTL    = 30 * time.Second
	maxLabelBytes = 256
)

// storeFlags are the flags that select the store.
type storeFlags struct {
	store                 string
	system, storeFromFlag bool
	sessionTimeout        time.Duration // for a ZooKeeper URL that sets none; 0 for the default
}

func (s *storeFlags) register(c *cobra.Command) {
	f := c.Flags()
	f.SortFlags = false
	f.Var(&stringValue{&s.store, "URL"}, "store", "store URL (default $HOLDFAST_STORE, or this user's embedded store)")
	f.BoolVar(&s.system, "system", false, "use the embedded store shared by all users of this machine")
}

func (s *storeFlags) resolve(c *cobra.Command) error {
	s.storeFromFlag = c.Flags().Changed("store")
	if !s.storeFromFlag && !s.system {
		s.store = os.Getenv(envStore)
	}
	if isBlank(s.store) {
		s.store = ""
	}
	switch {
	case s.system && s.storeFromFlag:
		return exit.Usagef("--system and --store cannot be used together")
	case s.storeFromFlag && s.store == "":
		return exit.Usagef("--store is empty; use a URL such as sqlite:/var/lib/app/locks")
	}
	return nil
}

// runFlags are the flags of "holdfast run" and "holdfast elect".
type runFlags struct {
	storeFlags
	kindFlags
	wait, ttl, maxHold, atLeast, killGrace     time.Duration
	noWait, fair, signalCommand, breakDeadlock bool
	also                                       []string
	label, command                             string
	value                                      string // what a leader publishes
	onLost                                     string
	heldExit                                   int // -1 if not set
	quiet, json                                bool
	lockFlags                                  []string // the given flags that a nested run of the same lock ignores
}

func (r *runFlags) register(c *cobra.Command) {
	r.storeFlags.register(c)
	f := c.Flags()
	f.SetNormalizeFunc(flockAlias)
	f.Var(waitValue{(*durationValue)(&r.wait), false}, "wait", "maximum time to wait for the lock (default unlimited)")
	f.BoolVarP(&r.noWait, "no-wait", "n", false, "fail immediately if the lock is held")
	f.StringArrayVar(&r.also, "also", nil, "hold the lock `NAME` too; repeat the flag for more names")
	f.BoolVarP(&r.shared, "shared", "s", false, "hold the lock for reading, together with other shared runs")
	f.BoolVar(&r.write, "write", false, "hold the lock for writing, which also excludes other libraries' read-write locks")
	f.Var(&countValue{&r.limit, holdfast.MaxLimit, "N"}, "limit", "let up to N runs hold the lock at once, as a semaphore with N permits")
	f.Var(&countValue{&r.permits, holdfast.MaxPermits, "K"}, "permits", "count this run as K of the --limit (default 1)")
	f.Var(periodValue{(*durationValue)(&r.every)}, "every", "run at most once per this period, and otherwise exit with 0")
	f.BoolVar(&r.fair, "fair", false, "acquire the lock strictly in order of arrival")
	f.BoolVar(&r.breakDeadlock, "break-deadlock", false, "in a nested run, exit with 71 if waiting for the lock is a deadlock")
	f.Var((*durationValue)(&r.ttl), "ttl", "time until the lock expires if renewals stop (default 30s)")
	f.Var((*durationValue)(&r.maxHold), "max-hold", "terminate the command after this long")
	f.Var((*durationValue)(&r.atLeast), "at-least", "keep the lock at least this long, even if the command exits sooner")
	f.Var(&stringValue{&r.label, "TEXT"}, "label", "description shown to other clients (default the command's name)")
	r.onLost = "kill"
	f.Var((*onLostValue)(&r.onLost), "on-lost", "action when the lock is lost")
	f.Var((*durationValue)(&r.killGrace), "kill-grace", "time for processes to exit before they are killed (default TTL/10)")
	f.BoolVar(&r.signalCommand, "no-group-signals", false, "forward signals to the command alone, not to its process group")
	r.heldExit = -1
	f.VarP((*exitCodeValue)(&r.heldExit), "held-exit", "E", "exit code if the lock is held, instead of 74 and 75")
	f.BoolVar(&r.quiet, "quiet", false, "print only errors, and nothing if the lock is held")
	f.BoolVar(&r.json, "json", false, "print events to standard error, one JSON object per line")
	f.VarP(&stringValue{&r.command, "STRING"}, "command", "c", "run STRING with $SHELL, or /bin/sh, instead of COMMAND")
	f.VarP(waitValue{(*durationValue)(&r.wait), true}, "timeout", "w", "like --wait, but 0 means --no-wait, as in flock")
	f.VarPF(exclusiveValue{&r.shared}, "exclusive", "x", "cancel an earlier --shared, as in flock").NoOptDefVal = "true"
}

// waitFlags are the flags of run that limit a wait.
var waitFlags = []string{"wait", "no-wait", "held-exit", "timeout"}

// registerSome gives a subcommand that runs no command the named flags of run, and those for
// the store and the output.
func (r *runFlags) registerSome(c *cobra.Command, names ...string) {
	var run cobra.Command
	r.register(&run)
	r.storeFlags.register(c)
	f := c.Flags()
	f.SetNormalizeFunc(flockAlias)
	for _, name := range names {
		f.AddFlag(run.Flags().Lookup(name))
	}
	f.BoolVar(&r.quiet, "quiet", false, "print only errors")
	f.BoolVar(&r.json, "json", false, "print the result to standard output as JSON, and events to standard error")
}

// resolve applies the environment and validates the combination of flags.
func (r *runFlags) resolve(c *cobra.Command) error {
	for _, name := range []string{"fair", "ttl", "max-hold", "at-least", "on-lost", "kill-grace"} {
		if c.Flags().Changed(name) {
			r.lockFlags = append(r.lockFlags, "--"+name)
		}
	}
	if c.Flags().Changed("timeout") {
		if r.noWait && r.wait > 0 {
			return exit.Usagef("-w and -n cannot be used together")
		}
		r.noWait = r.wait == 0
	}
	if r.noWait && r.wait > 0 {
		return exit.Usagef("--wait and --no-wait cannot be used together")
	}
	r.sessionTimeout = r.ttl
	return cmp.Or(r.storeFlags.resolve(c), r.checkLabel(), r.checkGrace(), r.checkEvery(c), r.checkAlso(),
		r.resolveKind(c.Flags().Changed("exclusive")), r.checkFair())
}

// checkFair reports what the library would report only once the quorum has replied.
func (r *runFlags) checkFair() error {
	if r.fair && r.kindFlag() == "" && storeurl.Lookup(r.url()).Quorum {
		return exit.Usagef("--fair does not work on a quorum, which keeps no queue; remove it or use another store")
	}
	return nil
}

func (r *runFlags) checkLabel() error {
	if len(r.label) > maxLabelBytes {
		return exit.Usagef("--label is too long (%d bytes); use at most %d", len(r.label), maxLabelBytes)
	}
	if i := strings.IndexFunc(r.label, unicode.IsControl); i >= 0 {
		return exit.Usagef("invalid --label %s: control character at byte %d", quoteValue(r.label), i)
	}
	return nil
}

// checkGrace limits the grace period to 45% of the TTL. Together with the allowance
// for clock drift, it must not exceed half of the TTL.
func (r *runFlags) checkGrace() error {
	if limit := r.effectiveTTL() / 20 * 9; r.killGrace > limit {
		return exit.Usagef("--kill-grace %v is too long for a TTL of %v; use at most %v", r.killGrace, r.effectiveTTL(), limit)
	}
	return nil
}

// effectiveTTL returns how long the store keeps the lock after the last renewal.
func (r *runFlags) effectiveTTL() time.Duration {
	if r.ttl == 0 {
		return max(defaultTTL, r.atLeast)
	}
	return max(r.ttl, r.atLeast)
}

// heldCode returns the exit code for a held lock.
func (r *runFlags) heldCode(defaultCode int) int {
	if r.heldExit >= 0 {
		return r.heldExit
	}
	return defaultCode
}
