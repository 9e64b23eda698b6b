//go:build !unix

package postgresstore

func readable(uintptr) bool { return false }
