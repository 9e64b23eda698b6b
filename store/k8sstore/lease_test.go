package k8sstore

import (
	"encoding/json"
	"fmt"
	"math"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast/store/kvstore"
)

// electorLease is held by another library, and has fields that Holdfast does not know.
const electorLease = `{"kind":"Lease","future":9007199254740993,
"metadata":{"name":"job","uid":"u","resourceVersion":"7","labels":{"team":"a"},"annotations":{"note":"b"},"ownerReferences":[{"name":"c"}]},
"spec":{"holderIdentity":"pod-1","leaseDurationSeconds":20,"renewTime":"2026-01-02T03:04:05.000006Z","preferredHolder":"d"}}`

func parse(t *testing.T, text string) kvstore.Item {
	t.Helper()
	var l lease
	check(t, json.Unmarshal([]byte(text), &l))
	item, err := l.item("job", time.Time{})
	check(t, err)
	return item
}

func edited(t *testing.T, w kvstore.Write) string {
	t.Helper()
	w.Space, w.Data = kvstore.Locks, []byte("{}")
	b, err := json.Marshal(leaseOf(w.Old).edit(w))
	check(t, err)
	return string(b)
}

func TestKeysAreStable(t *testing.T) {
	var b backend
	got := fmt.Sprintln(b.Key(kvstore.Locks, "a-1.example.com"), b.Key(kvstore.Locks, "Orders/42"), b.Key(kvstore.Values, "job"))
	if want := "a-1.example.com holdfast.locks.orders-42-290affee6f174f12d324ec515106d1a8 holdfast.values.job-5e8c9902207afaeb7120430c585a445f\n"; got != want {
		t.Errorf("keys = %s; want %s", got, want)
	}
}

func TestKeysAreValidAndDistinct(t *testing.T) {
	var b backend
	seen := map[string]bool{}
	for _, name := range []string{
		"a", "A", "a.", "-a", "a..b", "a.-b", "..", "锁", "a?b", strings.Repeat("a", 254), strings.Repeat("a/", 500),
		b.Key(kvstore.Locks, "A"), b.Key(kvstore.Values, "a"),
	} {
		for _, space := range []kvstore.Space{kvstore.Locks, kvstore.Values} {
			key := b.Key(space, name)
			if seen[key] || !isLeaseName(key) || spaceOf(key) != space {
				t.Errorf("Key(%s, %q) = %q", space, name, key)
			}
			seen[key] = true
		}
	}
}

func TestWriteKeepsOtherFieldsAndBothConditions(t *testing.T) {
	got := edited(t, kvstore.Write{Old: parse(t, electorLease), Holder: &kvstore.Holder{Label: "me", Token: 5, Left: 2100 * time.Millisecond}})
	wantText(t, got, `9007199254740993`, `"team":"a"`, `"note":"b"`, `[{"name":"c"}]`, `"preferredHolder":"d"`,
		`"uid":"u"`, `"resourceVersion":"7"`, `"holderIdentity":"holdfast:me:5"`, `"leaseDurationSeconds":3`, `"leaseTransitions":1`,
		`"holdfast-go.github.io/record":"{}"`, `"holdfast-go.github.io/space":"locks"`, `"holdfast-go.github.io/holder":"holdfast:me:5"`)
	if parse(t, got).Foreign != nil || strings.Contains(got, createdNote) {
		t.Errorf("the hold is foreign, or the Lease counts as ours: %s", got)
	}
	wantText(t, edited(t, kvstore.Write{Old: parse(t, got)}), `"holderIdentity":""`, `"leaseDurationSeconds":1`)
}

func TestOnlyARenewalChangesAForeignHold(t *testing.T) {
	old := parse(t, electorLease)
	if f := old.Foreign; f == nil || f.Owner != "pod-1" || f.TTL != 20*time.Second || old.Data != nil {
		t.Fatalf("foreign = %+v, data = %q", f, old.Data)
	}
	if f := parse(t, edited(t, kvstore.Write{Old: old, KeepForeign: true, Holder: &kvstore.Holder{}})).Foreign; f == nil || *f != *old.Foreign {
		t.Errorf("our write changed the hold to %+v", f)
	}
	if parse(t, strings.Replace(electorLease, ".000006Z", ".000007Z", 1)).Foreign.Stamp == old.Foreign.Stamp {
		t.Error("a renewal within one second kept the stamp")
	}
}

func TestSpecNeverRepeatsInWholeSeconds(t *testing.T) {
	item, now, seen := parse(t, electorLease), time.Unix(1_800_000_000, 0), map[[2]int64]bool{}
	for i := range 60 {
		now = now.Add([]time.Duration{0, 0, 0, 300, 0, 0, -1500, 2000}[i%8] * time.Millisecond)
		item = parse(t, edited(t, kvstore.Write{Old: item, Holder: &kvstore.Holder{Now: now, Left: math.MaxInt64}}))
		s := leaseOf(item).Spec
		view := [2]int64{s.RenewTime.Unix(), int64(s.LeaseTransitions)}
		if seen[view] || s.RenewTime.Sub(now).Abs() > maxLead || s.LeaseDurationSeconds != math.MaxInt32 {
			t.Fatalf("write %d at %v: %+v", i, now, s)
		}
		seen[view] = true
	}
}
