package cli

import (
	"cmp"
	"errors"
	"strings"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/exit"
	"github.com/holdfast-go/holdfast/driver"
)

// kindFlags are the flags of "holdfast run" that select the kind of lock.
type kindFlags struct {
	shared, write  bool
	limit, permits int // 0 unless the lock is a semaphore
	every          time.Duration
	elect          bool // set by "holdfast elect"
}

// kindFlag returns the flag that selects the kind, or "" for a mutex.
func (k *kindFlags) kindFlag() string {
	switch {
	case k.shared:
		return "--shared"
	case k.write:
		return "--write"
	case k.limit > 0:
		return "--limit"
	case k.every > 0:
		return "--every"
	}
	return ""
}

// hasRecord reports whether the store keeps a last run or a leader beside the lock.
func (k *kindFlags) hasRecord() bool { return k.every > 0 || k.elect }

// resolveKind validates the kind and applies the default of --permits. The argument
// reports whether --exclusive was given.
func (r *runFlags) resolveKind(exclusive bool) error {
	conflict := func(a, b string) error { return exit.Usagef("%s and %s cannot be used together", a, b) }
	switch {
	case r.shared && r.write:
		return conflict("--shared", "--write")
	case r.limit > 0 && (r.shared || r.write):
		return conflict("--limit", r.kindFlag())
	case r.limit > 0 && exclusive:
		return conflict("--limit", "--exclusive")
	case r.atLeast > 0 && r.kindFlag() != "":
		return conflict("--at-least", r.kindFlag())
	case r.permits > 0 && r.limit == 0:
		return exit.Usagef("--permits needs --limit; add the number of permits that all runs share")
	case r.permits > r.limit:
		return exit.Usagef("--permits %d exceeds --limit %d; use at most %[2]d", r.permits, r.limit)
	case r.limit > 0:
		r.permits = cmp.Or(r.permits, 1)
	}
	return nil
}

// usageError restates the library's error about an option or an unsupported kind.
func (k *kindFlags) usageError(err error) error {
	flag := k.kindFlag()
	kinds := strings.NewReplacer(
		"has no read-write locks", "does not support "+flag, "has no semaphores", "does not support "+flag,
		"has no runs per period", "does not support "+flag, "use a mutex or ", "remove "+flag+" or use ",
	)
	return exit.Usagef("%s", kinds.Replace(optionFlags.Replace(err.Error())))
}

// kindError restates the library's error about a name that has another limit or kind.
func (r *runner) kindError(name string, err error) error {
	if e, ok := errors.AsType[*holdfast.LimitError](err); ok {
		return exit.Errorf(exit.Refused, "lock %q is in use with --limit %d, not %d; use the same limit, or change it while nobody holds or waits",
			name, e.InUse, e.Wanted)
	}
	e, ok := errors.AsType[*driver.KindError](err)
	if !ok {
		return err
	}
	if r.flags.hasRecord() || len(r.argv) == 0 {
		return exit.Errorf(exit.Refused, "lock %q is in use as a %s; choose another name", name, lockTypes[e.InUse])
	}
	remedy := "add --limit"
	if r.flags.limit > 0 {
		remedy = "remove --limit"
	} else if flag := r.flags.kindFlag(); flag != "" {
		remedy = "replace " + flag + " with --limit"
	} else if len(r.flags.also) > 0 {
		remedy = "lock it in a separate run with --limit"
	}
	return exit.Errorf(exit.Refused, "lock %q is in use as a %s, not as a %s; %s or choose another name",
		name, lockTypes[e.InUse], lockTypes[e.Wanted], remedy)
}

var lockTypes = map[driver.Kind]string{
	driver.Mutex: "mutex", driver.Read: "read-write lock", driver.Write: "read-write lock", driver.Permit: "semaphore",
}
