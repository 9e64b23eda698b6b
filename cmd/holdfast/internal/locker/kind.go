package locker

import (
	"cmp"
	"errors"
	"strings"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/exit"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/nesting"
	"github.com/holdfast-go/holdfast/driver"
)

// kindFlag returns the flag that selects the kind, or "" for a mutex.
func (f *Flags) kindFlag() string {
	switch {
	case f.Shared:
		return "--shared"
	case f.Write:
		return "--write"
	case f.Limit > 0:
		return "--limit"
	case f.RunsOnce():
		return f.onceFlag()
	}
	return ""
}

// hasRecord reports whether the store keeps a last run or a leader beside the lock.
func (f *Flags) hasRecord() bool { return f.RunsOnce() || f.Elect }

// Kind returns the kind of lock as nested runs see it.
func (f *Flags) Kind() nesting.Kind {
	k := nesting.Kind{Shared: f.Shared, Limit: f.Limit, Permits: f.Permits}
	if f.hasRecord() {
		k.Recorded = cmp.Or(f.kindFlag(), "elect")
	}
	return k
}

// resolveKind validates the kind and applies the default of --permits. The argument
// reports whether --exclusive was given.
func (f *Flags) resolveKind(exclusive bool) error {
	conflict := func(a, b string) error { return exit.Usagef("%s and %s cannot be used together", a, b) }
	switch {
	case f.Shared && f.Write:
		return conflict("--shared", "--write")
	case f.Limit > 0 && (f.Shared || f.Write):
		return conflict("--limit", f.kindFlag())
	case f.Limit > 0 && exclusive:
		return conflict("--limit", "--exclusive")
	case f.AtLeast > 0 && f.kindFlag() != "":
		return conflict("--at-least", f.kindFlag())
	case f.Permits > 0 && f.Limit == 0:
		return exit.Usagef("--permits needs --limit; add the number of permits that all runs share")
	case f.Permits > f.Limit:
		return exit.Usagef("--permits %d exceeds --limit %d; use at most %[2]d", f.Permits, f.Limit)
	case f.Limit > 0:
		f.Permits = cmp.Or(f.Permits, 1)
	}
	return nil
}

// optionFlags names the flags in the library's errors about options.
var optionFlags = strings.NewReplacer(
	": AtLeast ", ": --at-least ", ": MaxHold ", ": --max-hold ", ": Margin ", ": --kill-grace ", "the Margin", "--kill-grace",
)

// usageError restates the library's error about an option or an unsupported kind.
func (f *Flags) usageError(err error) error {
	flag := f.kindFlag()
	kinds := strings.NewReplacer(
		"has no read-write locks", "does not support "+flag, "has no semaphores", "does not support "+flag,
		"use a mutex or ", "remove "+flag+" or use ",
	)
	return exit.Usagef("%s", kinds.Replace(optionFlags.Replace(err.Error())))
}

// kindError restates the library's error about a name that has another limit or kind.
func (l *Locker) kindError(name string, err error) error {
	if e, ok := errors.AsType[*holdfast.LimitError](err); ok {
		return exit.Errorf(exit.Refused, "lock %q is in use with --limit %d, not %d; use the same limit, or change it while nobody holds or waits",
			name, e.InUse, e.Wanted)
	}
	e, ok := errors.AsType[*driver.KindError](err)
	if !ok {
		return err
	}
	if l.Flags.hasRecord() || l.Command == "" {
		return exit.Errorf(exit.Refused, "lock %q is in use as a %s; choose another name", name, lockTypes[e.InUse])
	}
	remedy := "add --limit"
	if l.Flags.Limit > 0 {
		remedy = "remove --limit"
	} else if flag := l.Flags.kindFlag(); flag != "" {
		remedy = "replace " + flag + " with --limit"
	} else if len(l.Flags.Also) > 0 {
		remedy = "lock it in a separate run with --limit"
	}
	return exit.Errorf(exit.Refused, "lock %q is in use as a %s, not as a %s; %s or choose another name",
		name, lockTypes[e.InUse], lockTypes[e.Wanted], remedy)
}

var lockTypes = map[driver.Kind]string{
	driver.Mutex: "mutex", driver.Read: "read-write lock", driver.Write: "read-write lock", driver.Permit: "semaphore",
}
