// Package losses tests that a lock gets no second holder when Redis crashes, fails over, is
// flushed or evicts keys, and that this protection costs no lease and little time. Its tests use
// the public API on real servers, and run in the soak.
package losses
