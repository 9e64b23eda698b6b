// Package compat tests the promises in docs/reference/compatibility.md. The file RELEASES has the
// version and the commit of each release, oldest first, and testdata has a directory of
// fixtures for each.
package compat
