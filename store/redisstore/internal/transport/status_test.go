package transport

import (
	"testing"

	"github.com/holdfast-go/holdfast/store/redisstore/internal/serverinfo"
)

func statusOf(info string) *serverStatus {
	fields := serverinfo.Parse(info)
	s := &serverStatus{micros: 1_000_500_000, runID: fields["run_id"], promoted: fields.Promoted()}
	s.readRun(fields)
	return s
}

func TestOnlyKnownRunsDiffer(t *testing.T) {
	const promoted = "run_id:aa\nmaster_replid2:cc"
	for _, c := range []struct {
		earlier, later string
		want           bool
	}{
		{"run_id:aa", "run_id:bb", true},
		{"run_id:aa", promoted, true},
		{promoted, "run_id:aa\nmaster_replid2:00", false},
		{"run_id:aa", "run_id:0", false},
		{"run_id:0", "run_id:aa", false},
		{"run_id:aa", "", false},
	} {
		if got := statusOf(c.later).differsFrom(statusOf(c.earlier)); got != c.want {
			t.Errorf("%q after %q: got %v, want %v", c.later, c.earlier, got, c.want)
		}
	}
}

func TestMissingUptimeIsNoRecentStart(t *testing.T) {
	for info, want := range map[string]int64{"run_id:0": 0, "uptime_in_seconds:0": 1_001_000, "uptime_in_seconds:2": 999_000} {
		if got := statusOf(info).latestStart; got != want {
			t.Errorf("%q: the latest start is %d, want %d", info, got, want)
		}
	}
}
