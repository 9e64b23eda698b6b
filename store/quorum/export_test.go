package quorum

import "time"

// SetClock offsets the wall clock from which s derives tokens by d. No call may be in
// progress.
func SetClock(s *Store, d time.Duration) {
	s.tokens.clock = func() time.Time { return time.Now().Add(d) }
}
