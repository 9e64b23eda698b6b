package output

import (
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/output/lockjson"
)

// The row of a lock's readers spans their holds and omits what they do not share.
func TestListGroupsReaders(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		now := time.Now()
		reader := func(name, host string, pid int) holdfast.Holder {
			return holdfast.Holder{Name: name, Kind: KindRead, Host: host, PID: pid, Label: "job", Token: 7, Until: now.Add(time.Minute)}
		}
		hs := slices.Repeat([]holdfast.Holder{reader("a", "web", 1)}, 1000)
		hs[0].Revoked, hs[500].Since, hs[600].Since, hs[700].Until = true, now, now.AddDate(0, 0, -3), now.Add(time.Hour)
		hs = append(hs, reader("b", "web", 1), reader("b", "db", 1), reader("c", "web", 1), reader("c", "web", 2), reader("d", "web", 1))
		var got []string
		for _, row := range listRows(NewEntries(hs, nil), now)[1:] {
			got = append(got, strings.Join(row, " "))
		}
		want := []string{
			"a held web 1 readers:1000 " + hs[600].Since.Format(time.DateOnly) + " 1h 0 read -",
			"b held - - readers:2 - 1m 0 read -",
			"c held web - readers:2 - 1m 0 read -",
			"d held web 1 job - 1m 0 read 7",
		}
		if !slices.Equal(got, want) {
			t.Errorf("got %q, want %q", got, want)
		}
	})
}

// Each semaphore has its own total, in its row and in the records of all its holds.
func TestListAddsUpPermits(t *testing.T) {
	hold := func(name string, permits, limit int) holdfast.Holder {
		return holdfast.Holder{Name: name, Kind: KindPermit, Token: 7, Permits: permits, Limit: limit}
	}
	hs := []holdfast.Holder{hold("a", 2, 5), hold("a", 1, 0), hold("b", 4, 4), hold("c", 1, 0)}
	var got []string
	for _, row := range listRows(NewEntries(hs, nil), time.Now())[1:] {
		got = append(got, row[4]+" "+row[9])
	}
	if want := []string{"permits:3/5 -", "permits:4/4 7", "permits:1/- 7"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
	if rs, want := NewHolds(hs), []lockjson.Usage{{InUse: 3, Limit: 5}, {InUse: 3, Limit: 5}, {InUse: 4, Limit: 4}, {InUse: 1}}; !slices.EqualFunc(rs, want, func(r lockjson.Hold, u lockjson.Usage) bool { return r.Usage == u }) {
		t.Errorf("records = %+v, want the usages %v", rs, want)
	}
}
