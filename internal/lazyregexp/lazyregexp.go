// Package lazyregexp compiles regular expressions on first use, so that a program's start
// does not pay for those that it never needs.
package lazyregexp

import (
	"regexp"
	"sync"
)

var declared []func() *regexp.Regexp

// New returns a function that returns the compiled pattern, or panics if it is invalid.
// Call New only to initialize a package variable.
func New(pattern string) func() *regexp.Regexp {
	get := sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(pattern) })
	declared = append(declared, get)
	return get
}

// CompileAll compiles the patterns of all linked packages, for a test, and returns their number.
func CompileAll() int {
	for _, get := range declared {
		get()
	}
	return len(declared)
}
