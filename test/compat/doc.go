// Package compat tests the promises in docs/compatibility.md. The file RELEASE
// names the commit of the latest release, and testdata has a directory of fixtures
// for each release.
package compat
