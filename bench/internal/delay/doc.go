// Package delay delays network traffic and goroutines by fractions of a millisecond.
//
// Go's timers cannot do that on Linux, where an idle process sleeps in whole milliseconds, so
// the package uses the kernel's timers. Other systems have no proxy.
package delay
