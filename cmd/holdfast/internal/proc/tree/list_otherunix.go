//go:build unix && !linux

package tree

// AdoptOrphans is implemented only on Linux.
func AdoptOrphans() bool { return false }

// Children is implemented only on Linux.
func Children() []int { return nil }

func canList() bool { return false }

func list() []int { return nil }

func sessionOf(int) (session int, ok bool) { return 0, false }

func lookUp(int) (process, bool) { return process{}, false }
