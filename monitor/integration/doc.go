// Package integration tests that all monitors report the same events. It is a module of its own, so
// that programs which use one monitor do not require the others' libraries.
package integration
