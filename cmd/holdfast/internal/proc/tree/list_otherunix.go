//go:build unix && !linux

package tree

// AdoptOrphans is implemented only on Linux.
func AdoptOrphans() bool { return false }

// Children is implemented only on Linux.
func Children() []int { return nil }

func canList() bool { return false }

func list() map[int]process { return nil }

func lookUp(int) (process, bool) { return process{}, false }
