// Package modules adds Holdfast to modules that already have other requirements, and checks that
// their programs still work. Its tests download modules, and are in the release check.
package modules
