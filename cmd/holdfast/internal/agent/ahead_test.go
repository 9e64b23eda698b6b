package agent

import (
	"context"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdfast-go/holdfast"
)

const ahead = `{"name": "k", "ahead": true, "wait": 60}`

func TestAttemptAheadDoesNotWait(t *testing.T) {
	inBubble(t, func(r *rig) {
		r.want("200", r.put(1, ahead))
		start := time.Now()
		r.want("409 held", r.put(2, ahead))
		if took := time.Since(start); took > time.Millisecond {
			t.Errorf("the refusal took %v", took)
		}
		r.want("400 invalid", r.put(3, `{"name": "k", "kind": "election", "ahead": true}`))
	})
}

type kindLog struct {
	sync.Mutex
	kinds []holdfast.EventKind
}

func (l *kindLog) Observe(_ context.Context, e holdfast.Event) {
	l.Lock()
	defer l.Unlock()
	l.kinds = append(l.kinds, e.Kind)
}

func TestMonitorSeesOnlyTheAttemptsAheadThatAreGranted(t *testing.T) {
	inBubble(t, func(r *rig) {
		var got kindLog
		r.client = r.lab.Client(&holdfast.Options{Monitors: []holdfast.Monitor{r.agent.Monitor(&got)}})
		r.want("200", r.put(1, ahead))
		r.want("409 held", r.put(2, ahead))
		synctest.Wait()
		got.Lock()
		defer got.Unlock()
		if want := []holdfast.EventKind{holdfast.Requested, holdfast.Acquired}; !slices.Equal(got.kinds, want) {
			t.Errorf("got the events %v, want %v", got.kinds, want)
		}
	})
}
