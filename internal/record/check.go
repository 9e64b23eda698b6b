package record

import (
	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/lockerr"
)

// CheckCall returns an error unless the store can keep a record of that kind and name.
func (s *Store) CheckCall(name string, kind Kind) error {
	if err := s.engine.CheckName(name); err != nil {
		return err
	}
	_, hasValues := s.store.(driver.ValueStore)
	switch {
	case s.Supports(kind):
		return nil
	case !hasValues && s.store.Profile().Values != driver.NoValues:
		return lockerr.Invalid("the store's profile has values, but %T lacks a method of driver.ValueStore", s.store)
	case kind == Election:
		return s.engine.Unsupported("elections")
	case kind == Once:
		return s.engine.Unsupported("scheduled jobs or runs per period")
	}
	return s.engine.Unsupported("latches")
}
