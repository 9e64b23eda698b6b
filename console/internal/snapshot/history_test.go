package snapshot

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
)

func second(i int) time.Time { return time.Unix(int64(i), 0) }

func TestHistoryIsBounded(t *testing.T) {
	const limit = 100 << 10
	h := newHistory(second(0), limit)
	for i := range 1000 {
		h.update([]holdfast.Holder{{Name: fmt.Sprint(i), Label: strings.Repeat("x", 1000)}}, second(i))
	}
	if n := len(h.ended); n < 50 || n*1000 > limit || len(h.current) != 1 {
		t.Errorf("%d ended and %d current holds are kept", n, len(h.current))
	}
	if old := h.timeline(&Lock{Name: "5"}); len(old.Spans) != 0 || old.Since.Before(second(890)) {
		t.Errorf("the timeline of an evicted hold is %+v", old)
	}
	if recent := h.timeline(&Lock{Name: "998"}); len(recent.Spans) != 1 {
		t.Errorf("the timeline of a recent hold is %+v", recent)
	}
}

func TestTimelineHasTheLatestHolds(t *testing.T) {
	h := newHistory(second(0), historyBytes)
	for i := range 2 * MaxSpans {
		h.update([]holdfast.Holder{{Name: "job", Token: int64(i)}}, second(i))
	}
	h.update(nil, second(2*MaxSpans))
	got := h.timeline(&Lock{Name: "job"})
	if len(got.Spans) != MaxSpans || !got.More || got.Spans[0].Holder.Token != 2*MaxSpans-1 {
		t.Errorf("timeline = %+v", got)
	}
}

func TestHoldThatWasBrieflyUnlistedAppearsOnce(t *testing.T) {
	h := newHistory(second(0), historyBytes)
	holds := []holdfast.Holder{{Name: "job", Token: 1, Since: second(1)}}
	h.update(holds, second(2))
	h.update(nil, second(3))
	h.update(holds, second(4))
	if got := h.timeline(&Lock{Name: "job", Holds: holds}).Spans; len(got) != 1 || got[0].Ended || !got[0].Start.Equal(second(1)) {
		t.Errorf("spans = %+v", got)
	}
}
