//go:build !soak

package testutil

// Soak reports whether the tests were built with the tag soak.
const Soak = false
