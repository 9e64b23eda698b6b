// Package crowd tests eighty clients of one name on the stores that keep it in one record.
// Its tests need the tag soak, and are too slow for the race detector.
package crowd
