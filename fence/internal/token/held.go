package token

import (
	"cmp"
	"errors"
	"fmt"

	"github.com/holdfast-go/holdfast/internal/lockerr"
)

// A live lease knows more than its token. *holdfast.Lease is one.
type live interface {
	Check() error
	Kind() string
}

// WhileHeld calls check if l suits the writer's or the reader's form of a guard. It fails if l
// has ended before or during check. A bare token suits both forms, and never ends.
func WhileHeld(l Lease, writer bool, check func() error) error {
	if err := Validate(l); err != nil {
		return err
	}
	lease, ok := Origin(l).(live)
	if !ok {
		return check()
	}
	switch kind := lease.Kind(); {
	case kind == "permit":
		return lockerr.Invalid("%q is a semaphore, and a fence would reject its valid holders; use a lock", l.Name())
	case kind == "read" && writer:
		return lockerr.Invalid("lock %q is held for reading, and a writer's fence would reject other readers; use RCheckTx", l.Name())
	}
	if err := Ended(l); err != nil {
		return err
	}
	return AndHeld(l, check())
}

// Ended returns the error of a lease that has ended. A bare token never ends.
func Ended(l Lease) error {
	lease, ok := Origin(l).(live)
	if !ok {
		return nil
	}
	if err := lease.Check(); err != nil {
		return fmt.Errorf("fence: %w", err)
	}
	return nil
}

// AndHeld adds the end of l to the result of a check of its token. A guard calls it once no other
// holder can pass, because an adopter has the same token.
func AndHeld(l Lease, checked error) error {
	ended := Ended(l)
	if ended != nil && errors.Is(checked, ErrStale) {
		return lockerr.Matching(checked, ended)
	}
	return cmp.Or(checked, ended)
}
