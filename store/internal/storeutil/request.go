package storeutil

import (
	"fmt"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/lockerr"
)

// CheckRequest returns driver.ErrRefused unless a store with the profile p can serve the
// kind, permits and TTL of r. It allocates nothing for a valid request, so a store should
// keep p instead of building it for each call.
func CheckRequest(p *driver.Profile, r driver.Request) error {
	if err := CheckKind(p, r); err != nil {
		return err
	}
	if r.TTL < p.MinTTL {
		return fmt.Errorf("%w: TTL %v is below the minimum of %v", driver.ErrRefused, r.TTL, p.MinTTL)
	}
	return nil
}

// CheckKind is like CheckRequest, but ignores the TTL. It is for stores that accept a TTL
// below their minimum from a caller other than the engine.
func CheckKind(p *driver.Profile, r driver.Request) error {
	if !p.Supports(r.Kind) {
		return unsupported(p, r.Kind)
	}
	if r.Kind == driver.Permit {
		if err := driver.CheckPermits(r.Permits, r.Capacity); err != nil {
			return fmt.Errorf("%w: %w", driver.ErrRefused, err)
		}
	}
	return nil
}

func unsupported(p *driver.Profile, k driver.Kind) error {
	var locks string
	switch k {
	case driver.Read, driver.Write:
		locks = "read-write locks"
	case driver.Permit:
		locks = "semaphores"
	default:
		return fmt.Errorf("%w: the %s store has no locks of kind %d", driver.ErrRefused, p.Name, k)
	}
	if p.KindHint != "" {
		locks += "; " + p.KindHint
	}
	return fmt.Errorf("%w: the %s store has no %s", driver.ErrRefused, p.Name, locks)
}

// CheckNames returns holdfast.ErrInvalid unless all are valid names of locks.
func CheckNames(names []string) error {
	for _, name := range names {
		if err := driver.CheckName(name); err != nil {
			return lockerr.Invalid("lock %w", err)
		}
	}
	return nil
}
