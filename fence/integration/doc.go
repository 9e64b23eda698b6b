// Package integration tests the fence with every database and driver. It is a module of its own, so
// that programs which use the fence do not require those drivers.
package integration
