// Package shards tests the balance and the exclusion of package shard with default options: in
// virtual time, and in the soak with worker processes on every store that has semaphores.
package shards
