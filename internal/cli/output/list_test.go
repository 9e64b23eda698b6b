package output

import (
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdfast-go/holdfast"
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
		for _, row := range listRows(hs, now)[1:] {
			got = append(got, strings.Join(row, " "))
		}
		want := []string{
			"a held web 1 readers:1000 " + hs[600].Since.Format(time.DateOnly) + " 1h0m0s 0 read -",
			"b held - - readers:2 - 1m0s 0 read -",
			"c held web - readers:2 - 1m0s 0 read -",
			"d held web 1 job - 1m0s 0 read 7",
		}
		if !slices.Equal(got, want) {
			t.Errorf("got %q, want %q", got, want)
		}
	})
}
