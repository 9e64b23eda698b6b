package chaos

import (
	"testing"
	"time"
)

func TestStarved(t *testing.T) {
	h := history{grants: []grant{{Client: 1, Returned: 20, Until: 21}, {Client: 1, Returned: 40}, {Client: 1, Returned: 60, Until: 61}}}
	for _, tt := range []struct {
		name    string
		outages []outage
		since   time.Duration
		want    int
	}{
		{"between two valid leases and at the end", nil, 0, 2},
		{"not while it is paused or dead", []outage{{Client: 1, From: 30, To: 50}, {Client: 1, From: 70, To: never}}, 0, 0},
		{"while another is", []outage{{Client: 2, From: 30, To: never}}, 0, 2},
		{"not before the start", nil, 50, 1},
	} {
		if got := (timeline{outages: tt.outages, end: 100}).starved(h, []int{1}, tt.since, 30); len(got) != tt.want {
			t.Errorf("%s: got %q, want %d", tt.name, got, tt.want)
		}
	}
}
