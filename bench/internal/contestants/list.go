package contestants

import "context"

// A listLocker is a locker whose library locks several names in one call.
type listLocker interface {
	Locker
	LockAll(ctx context.Context, names []string) (unlock func() error, err error)
}

// A fixedList locks its names together, whichever name its caller gives.
type fixedList struct {
	listLocker
	names []string
}

func newFixedList(l listLocker, size int) fixedList {
	names := make([]string, size)
	for i := range names {
		names[i] = LockName(i)
	}
	return fixedList{l, names}
}

func (f fixedList) Lock(ctx context.Context, _ string) (func() error, error) {
	return f.LockAll(ctx, f.names)
}
