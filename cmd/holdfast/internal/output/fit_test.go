package output

import (
	"regexp"
	"strings"
	"testing"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/admin"
	"github.com/holdfast-go/holdfast/internal/output/lockjson"
)

func crowdedList(name string) []Entry {
	h := holdfast.Holder{
		Name: name, Kind: "mutex", Host: "worker-7f9c6d5b8-x2x4q.eu-west-1.example", PID: 1234567, Label: "nightly export of invoices",
		Token: 1773025201079250, Waiters: 12, Fingerprint: "f",
	}
	uncounted := h
	uncounted.Name, uncounted.Waiters = "api", -1
	return []Entry{
		{Holds: []holdfast.Holder{h}, Deadlocks: lockjson.Deadlocks{"f": {}}},
		{Holds: []holdfast.Holder{uncounted}, Record: admin.Record{Kind: KindElection, Leader: holdfast.Leader{Value: "10.0.0.7:8080"}}},
	}
}

func TestNarrowListKeepsWaitersAndNote(t *testing.T) {
	want := regexp.MustCompile(`^NAME .* WAITERS +KIND .*NOTE\n.* held .* 12 +mutex .*deadlock\napi .* unknown +leader .*leader:.*\n$`)
	for _, name := range []string{"a", "billing:invoices:2027-q01", strings.Repeat("锁", 100)} {
		for width := 42; width <= 200; width++ {
			got := List(crowdedList(name), width)
			for line := range strings.SplitSeq(got, "\n") {
				if displayWidth(line) > width || !want.MatchString(got) {
					t.Fatalf("width %d: got\n%s", width, got)
				}
			}
		}
	}
}

func TestListOmitsTheLeastUsefulColumns(t *testing.T) {
	const want = `NAME                       STATE  PID      WAITERS  KIND    NOTE
billing:invoices:2027-q01  held   1234567  12       mutex   deadlock
api                        held   1234567  unknown  leader  leader:10.0.0.7:8080
`
	entries := crowdedList("billing:invoices:2027-q01")
	if got := List(entries, 80); got != want {
		t.Errorf("got\n%swant\n%s", got, want)
	}
	if got, want := List(entries, 200), List(entries, 0); got != want {
		t.Errorf("on a wide terminal: got\n%swant\n%s", got, want)
	}
}

func TestLongNameKeepsItsEndAndYieldsToTheNote(t *testing.T) {
	got := List(crowdedList("deploy:production:eu-central-1:payments-service:shard-1"), 80)
	if !regexp.MustCompile(`\ndeploy:\S*…\S*:shard-1 .*\n.* leader:10.0.0.7:8080\n`).MatchString(got) {
		t.Errorf("got\n%s", got)
	}
}
