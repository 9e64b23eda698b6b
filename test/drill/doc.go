// Package drill tests "holdfast drill" on real servers, under the tag soak: what it must find, and
// where it must find nothing. The tests of Sentinel's procedures run it too.
package drill
