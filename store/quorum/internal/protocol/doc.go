// Package protocol implements the quorum protocol as two state machines. [Attempt]
// acquires, renews and releases one lock. [Admission] decides when a restarted node
// may vote again.
//
// The package does no I/O, reads no clock and starts no goroutines. Callers pass in
// replies and send the requests that they get back. The simulation in this package's
// tests therefore runs the same code as package quorum.
package protocol
