//go:build unix && !linux

package tree

// AdoptOrphans is implemented only on Linux.
func AdoptOrphans() bool { return false }

// ChildrenOf is implemented only on Linux.
func ChildrenOf(int) (pids []int, known bool) { return nil, false }

// CanList is implemented only on Linux.
func CanList() bool { return false }

func list() []int { return nil }

func sessionOf(int) (session int, ok bool) { return 0, false }

func lookUp(int) (process, bool) { return process{}, false }
