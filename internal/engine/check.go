package engine

import (
	"cmp"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/lockerr"
)

// CheckName returns ErrInvalid unless the store can have a lock or a record with that name.
func (e *Engine) CheckName(name string) error {
	if err := driver.CheckName(name); err != nil {
		return lockerr.Invalid("%w", err)
	}
	if limit := e.profile.MaxName; limit > 0 && len(name) > limit {
		err := lockerr.Invalid("name of %d bytes is too long for the %s store; use at most %d", len(name), e.profile.Name, limit)
		return lockerr.Matching(err, lockerr.ErrLongName)
	}
	return nil
}

// Unsupported returns the error for kinds that the store lacks.
func (e *Engine) Unsupported(kinds string) error {
	return lockerr.Invalid("the %s store has no %s; %s", e.profile.Name, kinds, cmp.Or(e.profile.KindHint, "use a mutex or another store"))
}

// CanTransfer reports whether the store can give a hold to another owner.
func (e *Engine) CanTransfer() bool {
	_, ok := e.store.(driver.Transferer)
	return ok && e.profile.Transfers
}
