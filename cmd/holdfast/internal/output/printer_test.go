package output

import (
	"strings"
	"testing"
)

func newTestPrinter() (*Printer, *strings.Builder) {
	var b strings.Builder
	return &Printer{w: &b, width: func() int { return 20 }}, &b
}

// Untrusted text, such as a label, must not send escape sequences to the terminal.
func TestPrinterStripsControlCharacters(t *testing.T) {
	p, out := newTestPrinter()
	p.Warnf("label %s", "a\x1b]0;owned\x07\nb\u009bc")
	if got, want := out.String(), "holdfast: label a]0;owned bc\n"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestPrinterAbbreviatesName(t *testing.T) {
	const name = `pg://ann:lock@"h"`
	for _, json := range []bool{false, true} {
		p, out := newTestPrinter()
		p.JSON = json
		p.Abbreviate(name, "pg…")
		p.Warnf("lock %q is held", name)
		p.Emit(Event{Event: "held", Name: name})
		if got := out.String(); strings.Count(got, "lock") != 1 || !strings.Contains(got, "pg…") {
			t.Errorf("json %v: got %q, want only the name replaced", json, got)
		}
	}
}

// The status line fits 20 columns with room for ^C, and is erased before the next
// message.
func TestPrinterStatusLine(t *testing.T) {
	p, out := newTestPrinter()
	p.SetStatus("waiting for a long time")
	p.SetStatus("等待很长时间") // two columns each
	p.SetStatus("short")
	p.Warnf("w")
	p.ClearStatus()
	want := "\rholdfast: waitin…\x1b[K" + "\rholdfast: 等待很…\x1b[K" + "\rholdfast: short\x1b[K" + "\r\x1b[K" + "holdfast: w\n"
	if out.String() != want {
		t.Errorf("got %q, want %q", out.String(), want)
	}
}

func TestPrinterConfirm(t *testing.T) {
	for input, want := range map[string]bool{"y\n": true, " YES\n": true, "n\n": false, "yeah\n": false, "\n": false, "": false} {
		p, out := newTestPrinter()
		if got := p.Confirm("revoke?", strings.NewReader(input)); got != want {
			t.Errorf("Confirm with input %q = %v, want %v", input, got, want)
		}
		if prompt := "holdfast: revoke? [y/N] "; !strings.HasPrefix(out.String(), prompt) {
			t.Errorf("output = %q, want prefix %q", out, prompt)
		}
	}
}
