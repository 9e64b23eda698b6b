// Package chaos is the fault run: client processes update counters under locks and as
// leaders while the test kills, pauses and partitions them and their servers. The run records
// a history, which [check] judges without relying on the store or on package fence.
//
// Run it with "make chaos". STORE and FAULT select rows by comma-separated names.
// SEED and DURATION select a run in which faults overlap, as [schedule] plans them.
// README.md describes the faults and the columns.
//
// To add a store, give it an entry in faultedStores. To add a kind of lock, give it a
// name in the client's loop and in newSeededRun, a rule in [check], and a bug in buggyStore.
package chaos
