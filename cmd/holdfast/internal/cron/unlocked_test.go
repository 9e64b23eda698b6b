package cron

import (
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/driver"
)

func TestOverlapStartsEachTickOnceAndOnTime(t *testing.T) {
	const text = "# holdfast: --name a --overlap\n* * * * * ./fail 150s"
	inStep(t, func(f *fleet) {
		for range 3 {
			f.start(text)
		}
		f.after(3*time.Minute+10*time.Second, "12:01Z 12:02Z 12:03Z", "exhausted 12:01")
		for _, start := range f.starts {
			if start.Second() > 0 {
				f.Errorf("a run started at %v", start)
			}
		}
		f.wantAlerts("12:01 failed its output")
		if r := f.wantFailed(true); r.LastRun.Outcome != holdfast.RunInProgress || !r.LastSuccess.IsZero() {
			f.Errorf("the record is %+v", r)
		}
	})
}

func TestOverlapDoesNotStartJustBeforeTheNextTick(t *testing.T) {
	inStep(t, func(f *fleet) {
		r := f.start("# holdfast: --overlap\n* * * * * ./ok")
		r.net.Partition(driver.ErrUnavailable)
		f.after(85*time.Second, "", "store_down", "waiting 12:01", "missed 12:01 missed: it is too late")
		r.net.Heal()
		f.after(10*time.Second, "12:02Z", "store_up")
	})
}

func TestOverlappingRunOfSilentReplicaIsReported(t *testing.T) {
	inStep(t, func(f *fleet) {
		first := f.start("# holdfast: --name a --overlap\n* * * * * ./ok 1h")
		f.after(time.Minute, "12:01Z")
		first.net.Partition(driver.ErrUnavailable)
		go first.stop()
		f.start("# holdfast: --name a --overlap\n* * * * * ./ok")
		f.after(5*time.Minute, "12:02Z 12:03Z 12:04Z 12:05Z 12:06Z", "exhausted 12:01 attempt 1 was interrupted")
		f.wantAlerts("12:01 interrupted")
	})
}

func TestEachRunsOnEveryReplicaWithoutTheStore(t *testing.T) {
	inStep(t, func(f *fleet) {
		for range 2 {
			f.start("# holdfast: --name a --each\n* * * * * ./fail").net.Partition(driver.ErrUnavailable)
		}
		f.after(time.Minute, "12:01Z 12:01Z", "exhausted 12:01")
		f.wantAlerts("12:01 failed its output", "12:01 failed its output")
		if _, r := f.job(); r.Kind != "" {
			f.Errorf("the store has %+v", r)
		}
	})
}
