package sqlstore

import (
	"testing"
	"time"
)

func TestListenerEndsOnlyIfAllWaitsAreInQuickLines(t *testing.T) {
	for line, want := range map[string][]int{"k": {1}, "another": nil} {
		run(t, func(t *testing.T, s *Store, f *fake) {
			f.notifications = make(chan string)
			defer watchHeld(s)()
			time.Sleep(time.Second)
			s.poller.recordQuickLine(line)
			f.want("unlisten", time.Second, want...)
		})
	}
}
