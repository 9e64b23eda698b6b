// Package filelock takes the operating system's advisory locks on files.
//
// A lock belongs to the open file. Child processes that inherit the file share the lock,
// and it ends when the last of them has closed the file or died. A lock covers either a
// whole file, as with flock(2), or a range of bytes. Do not use both kinds on one file.
//
// Windows has only the exclusive lock on a whole file, and children do not share it.
package filelock

// A Range is the part of a file that a lock covers. A Length of 0 has no end.
type Range struct{ Start, Length int64 }

// A Mode is the state to which TryRange sets a range.
type Mode int

const (
	Unlocked Mode = iota
	Shared
	Exclusive
)
