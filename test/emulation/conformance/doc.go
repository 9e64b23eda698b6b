// Package conformance has the SQLite store's conformance test in a form that runs on every
// system. Package emulation compiles it and runs it under the emulators.
package conformance
