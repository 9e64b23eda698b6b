//go:build unix

package lint

import "golang.org/x/sys/unix"

func writable(file string) bool { return unix.Access(file, unix.W_OK) == nil }
