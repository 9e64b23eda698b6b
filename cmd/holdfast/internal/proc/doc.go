// Package proc supervises the command that "holdfast run" starts. It forwards
// signals, hands over the terminal, implements job control, and terminates the
// command with all its descendants. It does not use locks or stores. On Unix, package
// watchdog ends the command if this process cannot.
//
// A run is nested if it executes under another run that holds a lock. The command
// of a nested run stays in the outer command's process group, so that the outer
// run can terminate both.
package proc
