package driver

import "fmt"

// Limits of a request of kind Permit. The engine sends none beyond them.
const (
	MaxCapacity = 10_000 // the largest Request.Capacity
	MaxPermits  = 1000   // the largest Request.Permits
)

// CheckPermits returns an error unless one hold may have that many permits of a semaphore
// with the given capacity.
func CheckPermits(permits, capacity int) error {
	switch {
	case capacity < 1 || capacity > MaxCapacity:
		return fmt.Errorf("limit %d is out of range; use 1 to %d", capacity, MaxCapacity)
	case permits > capacity:
		return fmt.Errorf("%d permits exceed the limit of %d; ask for fewer or raise the limit", permits, capacity)
	case permits < 1 || permits > MaxPermits:
		return fmt.Errorf("cannot acquire %d permits at once; ask for 1 to %d", permits, min(capacity, MaxPermits))
	}
	return nil
}

// LimitError is the error that Try returns if a semaphore is in use with another capacity.
// It matches ErrKind.
type LimitError struct {
	InUse  int // the capacity of the semaphore's holds and tickets
	Wanted int // the capacity in the request
}

// Error gives both numbers.
func (e *LimitError) Error() string {
	return fmt.Sprintf("the semaphore is in use with a limit of %d, not %d; use the same limit everywhere, "+
		"or change it while nobody holds or waits", e.InUse, e.Wanted)
}

// Unwrap returns ErrKind.
func (e *LimitError) Unwrap() error { return ErrKind }

// KindError is the error that Try returns if a name is in use as a semaphore and the
// request is for another kind, or the reverse. It matches ErrKind.
type KindError struct {
	InUse  Kind // the kind of one of the name's holds or tickets
	Wanted Kind // the kind in the request
}

// Error names both kinds.
func (e *KindError) Error() string {
	return fmt.Sprintf("the name is in use as a %s, not as a %s; choose another name", e.InUse.lockType(), e.Wanted.lockType())
}

// Unwrap returns ErrKind.
func (e *KindError) Unwrap() error { return ErrKind }

// lockType returns the type of lock that has holds of kind k.
func (k Kind) lockType() string {
	switch k {
	case Read, Write:
		return "read-write lock"
	case Permit:
		return "semaphore"
	}
	return "mutex"
}
