// Package bootclock reads a monotonic clock that all processes on the machine share.
//
// The clock is unaffected by changes to the wall clock, and it restarts with the machine.
// Two readings can therefore be compared only if they have the same boot ID.
package bootclock
