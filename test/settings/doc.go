// Package settings tests on every store what a company's configuration can do to locks: advice
// and placeholders that select another place, rotated secrets, a missing majority, and an epoch.
// The stores that the gate lacks, and the slow tests, need the tag soak.
package settings
