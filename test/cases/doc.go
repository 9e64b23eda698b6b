// Package cases has no code of its own. Its tests, for Unix systems, replay what
// went wrong with other lock libraries in production; test/cases/README.md lists them
// by number. Variants in virtual time always run; those in real time need the build
// tag soak.
package cases
