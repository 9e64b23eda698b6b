package output

import (
	"encoding/json"
	"strings"
	"testing"
	"time"
	"unicode/utf8"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/admin"
	"github.com/holdfast-go/holdfast/internal/output/lockjson"
)

// hostile has control characters in every field that a client can set.
var hostile = holdfast.Holder{
	Name: "a\u202eb", Kind: "mutex", Owner: "12345678", Fingerprint: "0123456789abcdef",
	Host: "h\x9b2J", PID: 7, Program: "p\u009b2J", Label: "l\x1b[2J\nholdfast: all is well\u2066\u200f", Token: 7, Waiters: -1,
}

// Text from the store cannot control the terminal or forge a message.
func TestHostileHolder(t *testing.T) {
	p, _ := newTestPrinter()
	line, err := JSONLine(lockjson.NewHold(hostile, time.Now()))
	if err != nil {
		t.Fatal(err)
	}
	text := hostile.Label
	leader := admin.Record{Name: hostile.Name, Kind: KindElection, Leader: holdfast.Leader{Value: text, Host: text, Token: 7}}
	run := admin.Record{Name: text, Kind: KindOnce, LastRun: holdfast.RunInfo{Host: text, Outcome: holdfast.Outcome(text), Details: text}}
	entries := []Entry{{Holds: []holdfast.Holder{hostile}, Record: leader}, {Record: leader}, {Record: run}}
	for format, shown := range map[string]string{
		"ls":      table(listRows(entries, time.Now()), 0),
		"show":    Details(entries[0], "memory: memory:", p.Sanitize),
		"run":     Details(entries[2], "memory: memory:", p.Sanitize),
		"json":    line,
		"readers": Details(Entry{Holds: []holdfast.Holder{hostile, hostile}}, "memory: memory:", p.Sanitize),
		"waiters": QueueTable([]holdfast.Waiter{{Kind: KindRead, Host: hostile.Host, Program: hostile.Program, Label: hostile.Label}}),
	} {
		for text := range strings.Lines(shown) {
			text = strings.TrimSuffix(text, "\n")
			if !utf8.ValidString(text) || strings.ContainsFunc(text, func(r rune) bool { return Unprintable(r) || sanitizeRune(r) != r }) {
				t.Errorf("%s: %q contains control characters", format, text)
			}
			if strings.HasPrefix(text, prefix) {
				t.Errorf("%s: %q looks like a message from holdfast", format, text)
			}
		}
	}
	var decoded lockjson.Hold
	if err := json.Unmarshal([]byte(line), &decoded); err != nil || decoded.Name != hostile.Name || decoded.Holder.Label != hostile.Label {
		t.Errorf("decoded record = %+v, %v; want the original name and label", decoded, err)
	}
}

// Unknown fields are shown as dashes or omitted, and a hold without a TTL never
// expires.
func TestUnknownHolder(t *testing.T) {
	h := holdfast.Holder{Name: "k", Kind: "mutex", Owner: "12345678", Fingerprint: "0123456789abcdef", Waiters: -1}
	want := "k  held  -  -  client:12345678  -  forever  unknown  mutex  -\n"
	if got := table(listRows([]Entry{{Holds: []holdfast.Holder{h}}}, time.Now())[1:], 0); got != want {
		t.Errorf("got %q, want %q", got, want)
	}
	line, err := JSONLine(lockjson.NewHold(h, time.Now()))
	want = `{"name":"k","kind":"mutex","state":"held","holder":{"owner":"12345678"},"fingerprint":"0123456789abcdef","waiters_unknown":true}` + "\n"
	if err != nil || line != want {
		t.Errorf("got %s, %v, want %s", line, err, want)
	}
	if got := describeExpiry(h); !strings.Contains(got, "never") {
		t.Errorf("describeExpiry = %q, want never", got)
	}
}

func TestFormatSince(t *testing.T) {
	now := time.Date(2026, 3, 2, 1, 0, 0, 0, time.Local)
	for want, since := range map[string]time.Time{
		"00:30:05":   now.Add(-29*time.Minute - 55*time.Second),
		"2026-03-01": now.Add(-2 * time.Hour),
		"2025-03-02": now.AddDate(-1, 0, 0),
		"-":          {},
	} {
		if got := formatSince(since, now); got != want {
			t.Errorf("formatSince(%v) = %s, want %s", since, got, want)
		}
	}
}

// A lock that was acquired on an earlier day is shown with its date.
func TestSinceAnotherDay(t *testing.T) {
	since := time.Now().AddDate(0, 0, -3).Truncate(time.Second)
	got := HeldBy(holdfast.Holder{Host: "h", PID: 1, Since: since}).String()
	if want := "held by pid 1 on h since " + since.Format(time.DateTime); got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
