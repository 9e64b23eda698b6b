package driver

import (
	"errors"
	"fmt"
)

// Errors that a store returns, either directly or wrapped with details. See Store.Try
// for when each applies. The engine adds the operation and the lock name. Any remedy
// must come from the store, in the form "cause; remedy".
var (
	ErrKind        = errors.New("the name is in use for something else")
	ErrCorrupt     = errors.New("stored lock data is unreadable") // wrap it with the data's location and how to remove it
	ErrRefused     = errors.New("store refused")
	ErrUnavailable = errors.New("store unreachable")
	ErrUnknown     = errors.New("outcome unknown")
	ErrClosed      = errors.New("client closed")

	// ErrGone is returned by Renew and Break if the owner does not hold the lock.
	ErrGone = errors.New("not held by this owner")
	// ErrRevoked means that an operator revoked the hold.
	ErrRevoked = errors.New("revoked by an operator")

	// ErrNotReplicated means that the store ran the request, but too few replicas
	// confirmed it in time, so the result must not be relied on. A hold that Try created
	// still exists; the same owner retries or releases it.
	ErrNotReplicated = errors.New("not replicated")

	// ErrTemporary is wrapped together with ErrRefused if the condition may clear by
	// itself, as when a server is still loading. The engine retries such requests, even in a call
	// that does not wait.
	// Together with ErrUnknown, it says that the store has replied to a part of the attempt.
	ErrTemporary = errors.New("for now")

	// ErrFull takes the place of ErrTemporary, which it matches, if the store is out of
	// memory or disk space. That usually lasts until an operator acts, so the engine
	// retries only briefly unless the caller has said how long to wait.
	ErrFull = fmt.Errorf("%w", ErrTemporary)
)
