package wakeup

import (
	"testing"
	"time"

	"github.com/holdfast-go/holdfast/store/internal/sqlstore"
	"github.com/holdfast-go/holdfast/store/internal/sqlstore/fakebackend"
	"github.com/holdfast-go/holdfast/store/internal/sqlstore/line"
)

func TestListener(t *testing.T) {
	run(t, func(t *testing.T, p *Poller, f *fakebackend.Backend) {
		f.Notifications = make(chan string)
		fakebackend.Start(t, time.Minute, nil, wait(p, "a", 1))
		f.Drain("poll", watchedPoll/2)
		f.Want("poll", 2*watchedPoll, 1, 1)
		f.Notifications <- ""
		if len(f.Drain("poll", 2*line.MaxPoll)) == 0 {
			t.Error("nothing polls after the listener has failed")
		}
		f.Notifications <- "a"
		f.Want("unlisten", 5*time.Second, 1, 1)
	})
}

func TestListenerEndsOnlyIfAllWaitsAreInQuickLines(t *testing.T) {
	for line, want := range map[string][]int{"k": {1}, "another": nil} {
		run(t, func(t *testing.T, p *Poller, f *fakebackend.Backend) {
			f.Notifications = make(chan string)
			defer watchHeld(p)()
			time.Sleep(time.Second)
			p.recordQuickLine(line)
			f.Want("unlisten", time.Second, want...)
		})
	}
}

func TestNotificationFindsItsNameUntilTheLastWaitEnds(t *testing.T) {
	run(t, func(t *testing.T, p *Poller, f *fakebackend.Backend) {
		f.Notifications = make(chan string)
		stopLock := watchHeld(p)
		woken, stopValue := p.WatchValue("k", 1)
		time.Sleep(time.Second)
		stopLock()
		f.Notifications <- "k:2"
		<-woken
		stopValue()
		if _, known := p.nameOf(sqlstore.DigestOf("k")); known {
			t.Error("the poller keeps a name for which nothing waits")
		}
	})
}
