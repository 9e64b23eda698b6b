package token

import (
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
	if err := ended(lease); err != nil {
		return err
	}
	if err := check(); err != nil {
		return err
	}
	return ended(lease) // The wait for the row may have been long.
}

func ended(lease live) error {
	if err := lease.Check(); err != nil {
		return fmt.Errorf("fence: %w", err)
	}
	return nil
}
